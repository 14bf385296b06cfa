-- Order and chance. Each start of a server gives its hash tables another order. So does each seed.

local function is_hashed(key) return try('object', 'encoding', key) == 'hashtable' end

function handlers.keys(words) return ordered(pass(words), 1) end

function handlers.smembers(words)
  for at = 2, #words do
    if is_hashed(words[at]) then return ordered(pass(words), 1) end
  end
  return pass(words)
end

handlers.sinter = handlers.smembers
handlers.sdiff = handlers.smembers
handlers.sunion = handlers.keys
handlers.hkeys = handlers.smembers

function handlers.hgetall(words)
  return is_hashed(words[2]) and ordered(pass(words), 2) or pass(words)
end

function handlers.hvals(words)
  if not is_hashed(words[2]) or is_forbidden(words) then return pass(words) end
  local values = handlers.keys({'hkeys', unpack(words, 2)})
  for at, field in ipairs(values) do values[at] = call('hget', words[2], field) end
  return values
end

function handlers.sort(words)
  if option(words, 'by', 3) and is_hashed(words[2]) then
    note('uncontrolled', 'SORT BY of a set')
  end
  return pass(words)
end

handlers.sort_ro = handlers.sort

-- A cursor is a position. As in the server, a page is cut before it is filtered. Each page reads
-- all elements, so a large collection has ten pages: COUNT is only a hint.
local function scanning(cursor, width)
  local function all(words, last)
    local whole = {unpack(words, 1, last)}
    whole[cursor] = '0'
    whole[last + 1] = 'count'
    whole[last + 2] = '1000000000'
    return pass(whole)[2]
  end
  return function(words)
    local reply = pass(words)
    local encoding = cursor == 2 and 'hashtable' or try('object', 'encoding', words[2])
    if failed(reply) or (encoding ~= 'hashtable' and encoding ~= 'skiplist') then return reply end
    local from = tonumber(words[cursor])
    local count = tonumber(words[option(words, 'count', cursor + 1, 2)] or 10)
    local cells = all(words, cursor)
    if #cells > 500 * width then count = math.max(count, math.ceil(#cells / width / 10)) end
    local following = ordered(cells, width, from)[count * width + 1]
    local to = following and position(following)
    if to then note('paged') end
    local shown = #words % 2 ~= cursor % 2 and 1 or width -- Only NOVALUES has no value.
    return {digits(to or 0), ordered(all(words, #words), shown, from, to)}
  end
end

handlers.scan = scanning(2, 1)
handlers.sscan = scanning(3, 1)
handlers.hscan = scanning(3, 2)
handlers.zscan = scanning(3, 2)

function handlers.randomkey(words)
  if is_forbidden(words) then return pass(words) end
  local keys = handlers.keys({'keys', '*'})
  return #keys > 0 and keys[math.random(#keys)]
end

local function drawing(removes)
  return function(words)
    if removes and run.is_heard then -- The event has to be `spop`, and not our `srem`.
      note('uncontrolled', 'SPOP with keyspace events')
      return pass(words)
    end
    local members = handlers.keys({'smembers', words[2]})
    local count = integer(words[3] or '1')
    if #members == 0 or #words > 3 or not count or (removes and count < 0) or is_forbidden(words) then
      return pass(words)
    end
    local drawn = {}
    for at = 1, math.abs(math.min(count, #members)) do
      local index = math.random(#members)
      drawn[at] = count < 0 and members[index] or table.remove(members, index)
      if removes then call('srem', words[2], drawn[at]) end
    end
    return words[3] and drawn or drawn[1]
  end
end

handlers.spop = drawing(true)
handlers.srandmember = drawing(false)
