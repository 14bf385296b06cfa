-- Runs `program` with a `redis.call` that knows only the run's time, chance and channels.
-- A plain command that needs this is a script of one line, so there is one table for both.
-- The reply is {notes, the program's reply}. scripts.py defines `program`, SHIFT and UNCONTROLLED.

local run = cjson.decode(table.remove(ARGV))
local call, try = redis.call, redis.pcall
local notes = {}
local handlers = {}
math.randomseed(run.seed)

local function note(...) notes[#notes + 1] = {...} end
local function pass(words) return try(unpack(words)) end
local function digits(number) return string.format('%.0f', number) end
local function failed(reply) return type(reply) == 'table' and reply.err end

-- Words that are no integers, or absurdly large, are left for the server to judge.
local function integer(word)
  local number = word and word:match('^-?%d+$') and tonumber(word)
  return number and math.abs(number) < SHIFT and number
end

local function option(words, name, first, step)
  for at = first, #words - 1, step or 1 do
    if words[at]:lower() == name then return at + 1 end
  end
end

-- Expiry: see NOTE(shifted-deadlines).

local units = {ex = {1000, run.now}, px = {1, run.now}, exat = {1000, 0}, pxat = {1, 0}}

local function deadline(unit, amount)
  local date = units[unit][1] * amount + units[unit][2]
  if date <= run.now then return '1' end
  note('deadline', date)
  return digits(date + SHIFT)
end

local function with_options(first)
  return function(words)
    local chosen
    for at = first, #words - 1 do
      local unit = words[at]:lower()
      local amount = integer(words[at + 1])
      if units[unit] and amount and amount > 0 and unit == (chosen or unit) then
        chosen = unit
        words[at] = 'pxat'
        words[at + 1] = deadline(unit, amount)
      elseif units[unit] and chosen then
        return {err = 'ERR syntax error'}
      end
    end
    return pass(words)
  end
end

local function setting(unit)
  return function(words)
    local amount = integer(words[3])
    if #words ~= 4 or not amount or amount <= 0 then return pass(words) end
    return try('set', words[2], words[4], 'pxat', deadline(unit, amount))
  end
end

local function expiring(unit)
  return function(words)
    local amount = integer(words[3])
    if not amount then return pass(words) end
    return try('pexpireat', words[2], deadline(unit, amount), unpack(words, 4))
  end
end

local function reading(unit)
  return function(words)
    local stored = try('pexpiretime', unpack(words, 2))
    if failed(stored) or stored < 0 then return pass(words) end
    if stored < SHIFT then
      note('uncontrolled', 'an expiry that was set outside the run')
      return pass(words)
    end
    return math.floor((stored - SHIFT - units[unit][2]) / units[unit][1] + 0.5)
  end
end

handlers.set = with_options(4)
handlers.getex = with_options(3)
handlers.setex = setting('ex')
handlers.psetex = setting('px')
handlers.expire = expiring('ex')
handlers.pexpire = expiring('px')
handlers.expireat = expiring('exat')
handlers.pexpireat = expiring('pxat')
handlers.ttl = reading('ex')
handlers.pttl = reading('px')
handlers.expiretime = reading('exat')
handlers.pexpiretime = reading('pxat')

function handlers.restore(words)
  local amount = integer(words[3])
  if amount and amount > 0 then
    words[#words + 1] = 'absttl'
    words[3] = deadline(option(words, 'absttl', 5) and 'pxat' or 'px', amount)
  end
  return pass(words)
end

function handlers.time()
  return {digits(math.floor(run.now / 1000)), digits(run.now % 1000 * 1000 + run.micros)}
end

-- Streams. The server takes no time of delivery that is in the future, and tells only the time
-- since. So a virtual millisecond is stored as a second of the past, and real time is rounded away.

local SCALE = 1000
local REAL = 1.5e12 -- A later time of delivery is the server's own.
local DAY = 86400000

local function stamp(idle) return math.max(DAY + run.elapsed - idle, 0) * SCALE end
local function idle_since(delivery) return math.floor((stamp(0) - delivery) / SCALE + 0.5) end

local function real_now()
  local time = call('time')
  return time[1] * 1000 + math.floor(time[2] / 1000)
end

local function least_idle(word)
  local idle = integer(word)
  if not idle or idle <= 0 then return word end
  return digits(real_now() - stamp(idle) - SCALE / 2)
end

local function restamp(key, group, changed)
  local now = real_now()
  for _, entry in ipairs(try('xpending', key, group, '-', '+', '1000000000')) do
    local id, consumer, idle = unpack(entry)
    local delivery = changed(now - idle)
    if delivery and call('xrange', key, id, id)[1] then -- A claim drops a deleted entry.
      call('xclaim', key, group, consumer, 0, id, 'time', digits(delivery), 'justid')
    end
  end
end

local function adopt_deliveries(key, group)
  note('group', key, group)
  if stamp(0) > REAL then note('uncontrolled', 'idle times after 16 days') end
  restamp(key, group, function(delivery)
    if delivery > REAL and delivery < run.started - SCALE then
      note('uncontrolled', 'an entry that was delivered before the run')
    end
    return delivery > REAL and stamp(0)
  end)
end

handlers['adopt deliveries'] = function(words)
  local group = words[option(words, 'group', 2)]
  local first = option(words, 'streams', 5)
  for at = first, (first + #words) / 2 do adopt_deliveries(words[at], group) end
end

handlers['restore deliveries'] = function(words)
  restamp(words[2], words[3], function(delivery)
    return delivery < REAL and real_now() - idle_since(delivery)
  end)
end

function handlers.xreadgroup(words)
  local reply = pass(words)
  if not failed(reply) then handlers['adopt deliveries'](words) end
  return reply
end

function handlers.xpending(words)
  if #words < 6 then return pass(words) end
  adopt_deliveries(words[2], words[3])
  if words[4]:lower() == 'idle' then words[5] = least_idle(words[5]) end
  local now = real_now()
  local entries = pass(words)
  for _, entry in ipairs(entries) do entry[3] = math.max(idle_since(now - entry[3]), 0) end
  return entries
end

function handlers.xautoclaim(words)
  if #words < 6 then return pass(words) end
  adopt_deliveries(words[2], words[3])
  words[5] = least_idle(words[5])
  local reply = pass(words)
  adopt_deliveries(words[2], words[3])
  return reply
end

function handlers.xclaim(words)
  for at = 7, #words - 1 do
    local name = words[at]:lower()
    local amount = integer(words[at + 1])
    if amount and (name == 'idle' or name == 'time') then
      words[at] = 'time'
      words[at + 1] = digits(stamp(math.max(name == 'idle' and amount or run.now - amount, 0)))
    end
  end
  return handlers.xautoclaim(words)
end

function handlers.xadd(words)
  local at = option(words, '*', 3)
  for before = 3, (at or 0) - 2 do -- After an explicit id, a star is data.
    local previous = before > 3 and words[before - 1]:lower()
    local is_bound = ({maxlen = 1, minid = 1, limit = 1, ['='] = 1, ['~'] = 1})[previous]
    if words[before]:match('^%d') and not is_bound then return pass(words) end
  end
  if not at then return pass(words) end
  local date = digits(run.now)
  local facts = try('xinfo', 'stream', words[2])
  if not failed(facts) then
    local last = facts[option(facts, 'last-generated-id', 1, 2)]:match('%d+')
    if tonumber(last) > run.now then date = last end
  end
  words[at - 1] = date .. '-*'
  return pass(words)
end

-- Order and chance. Each start of a server gives its hash tables another order. Ours is by SHA-1.

local function position(name) return tonumber(redis.sha1hex(name):sub(1, 12), 16) + 1 end
local function is_hashed(key) return try('object', 'encoding', key) == 'hashtable' end

-- Sorts a flat list of rows by their first cells, and keeps those between two positions.
local function ordered(cells, width, from, to)
  if failed(cells) then return cells end
  local rows, result = {}, {}
  for at = 1, #cells, width do rows[#rows + 1] = {position(cells[at]), at} end
  table.sort(rows, function(left, right) return left[1] < right[1] end)
  for _, row in ipairs(rows) do
    if row[1] >= (from or 0) and row[1] < (to or math.huge) then
      for at = row[2], row[2] + width - 1 do result[#result + 1] = cells[at] end
    end
  end
  return result
end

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
  if not is_hashed(words[2]) then return pass(words) end
  local values = handlers.keys({'hkeys', unpack(words, 2)})
  for at, field in ipairs(values) do values[at] = call('hget', words[2], field) end
  return values
end

-- A cursor is a position. As in the server, a page is cut before it is filtered.
local function scanning(cursor, width)
  return function(words)
    local reply = pass(words)
    local encoding = cursor == 2 and 'hashtable' or try('object', 'encoding', words[2])
    if failed(reply) or (encoding ~= 'hashtable' and encoding ~= 'skiplist') then return reply end
    local from = tonumber(words[cursor])
    local count = tonumber(words[option(words, 'count', cursor + 1, 2)] or 10)
    words[cursor] = '0'
    table.insert(words, 'count')
    table.insert(words, '1000000000')
    local unfiltered = {unpack(words, 1, cursor)}
    table.insert(unfiltered, 'count')
    table.insert(unfiltered, '1000000000')
    local following = ordered(pass(unfiltered)[2], width, from)[count * width + 1]
    local to = following and position(following)
    local shown = option(words, 'novalues', cursor + 1, 2) and 1 or width
    return {digits(to or 0), ordered(pass(words)[2], shown, from, to)}
  end
end

handlers.scan = scanning(2, 1)
handlers.sscan = scanning(3, 1)
handlers.hscan = scanning(3, 2)
handlers.zscan = scanning(3, 2)

function handlers.randomkey()
  local keys = handlers.keys({'keys', '*'})
  return #keys > 0 and keys[math.random(#keys)]
end

local function drawing(removes)
  return function(words)
    local members = handlers.keys({'smembers', words[2]})
    local count = integer(words[3] or '1')
    if #members == 0 or #words > 3 or not count or (removes and count < 0) then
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

-- Channels and databases, of which the server also has those of others.

function handlers.publish(words)
  words[2] = words[2] and run.prefix .. words[2]
  local receivers = pass(words)
  if not failed(receivers) and receivers > 0 then note('published') end
  return receivers
end

handlers.spublish = handlers.publish

function handlers.pubsub(words)
  if #words == 2 and words[2]:lower():match('channels$') then words[3] = '*' end
  for at = 3, #words do words[at] = run.prefix .. words[at] end
  local reply = pass(words)
  if #words < 3 then return reply end
  for at, cell in ipairs(reply) do
    if type(cell) == 'string' then reply[at] = cell:sub(#run.prefix + 1) end
  end
  return words[2]:lower():match('channels$') and ordered(reply, 1) or reply
end

function handlers.flushall()
  note('flushed')
  for _, number in ipairs(run.databases) do -- The selected one is the last.
    call('select', number)
    call('flushdb')
  end
  return {ok = 'OK'}
end

-- The program's view.

local version = 2
local shapes = {smembers = 'set', sinter = 'set', sdiff = 'set', sunion = 'set', spop = 'set',
  hgetall = 'map', xreadgroup = 'pairs'}

local function in_version_3(reply, shape)
  if not shape or type(reply) ~= 'table' or reply.err then return reply or nil end
  local cells = {}
  for at = 1, #reply, shape == 'map' and 2 or 1 do
    if shape == 'pairs' then
      cells[reply[at][1]] = reply[at][2]
    else
      cells[reply[at]] = shape == 'set' or reply[at + 1]
    end
  end
  return {[shape == 'set' and 'set' or 'map'] = cells}
end

local view = setmetatable({}, {__index = redis})

function view.setresp(wanted)
  redis.setresp(wanted)
  version = tonumber(wanted)
end

function view.pcall(...)
  local words = {...}
  for at = 1, math.max(select('#', ...), 1) do
    if type(words[at]) == 'number' then words[at] = string.format('%.17g', words[at]) end
    if type(words[at]) ~= 'string' then return try(...) end
  end
  local name = words[1]:lower()
  if name == 'select' or name == 'move' or name == 'swapdb'
    or (name == 'copy' and option(words, 'db', 4)) then
    note('refused', name:upper() .. ' in a script')
    error('refused')
  end
  for _, title in ipairs({name:upper(), (name .. ' ' .. (words[2] or '')):upper()}) do
    if UNCONTROLLED[title] then note('uncontrolled', title) end
  end
  if not handlers[name] then return try(...) end
  if version == 2 then return handlers[name](words) end
  redis.setresp(2)
  local reply = handlers[name](words)
  redis.setresp(3)
  return in_version_3(reply, shapes[name])
end

function view.call(...)
  local reply = view.pcall(...)
  if failed(reply) then error(reply) end
  return reply
end

local _, reply = xpcall(
  function() return program(view, view) end,
  function(problem) return {err = failed(problem) or 'ERR ' .. tostring(problem)} end)
return {notes, reply}
