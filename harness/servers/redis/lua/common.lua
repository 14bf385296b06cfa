-- Begins each translation. A handler runs a command with the run's time, chance and channels.
-- The same handlers serve plain commands and scripts. scripts.py joins the parts, and defines SHIFT.
-- The reply is {notes for keyspace.py, the reply for the client}.

local run = cjson.decode(table.remove(ARGV))
local notes = {}
local handlers = {}
math.randomseed(run.seed)

local function note(...) notes[#notes + 1] = {...} end
local function digits(number) return string.format('%.0f', number) end
local function failed(reply) return type(reply) == 'table' and reply.err end

local function try(...)
  local reply = redis.pcall(...)
  if failed(reply) then note('failed', reply.err) end
  return reply
end

local function checked(reply) return failed(reply) and error(reply) or reply end
local function call(...) return checked(try(...)) end
local function pass(words) return try(unpack(words)) end

-- A handler asks this before it sends other commands in place of the given one, which has its key.
local function is_forbidden(words)
  return select(2, pcall(redis.acl_check_cmd, unpack(words))) ~= true
end

-- Words that are no integers, or absurdly large, are left for the server to judge.
local function integer(word)
  local number = tonumber(word or '')
  return number and math.abs(number) < 2^53 and digits(number) == word and number
end

local function option(words, name, first, step)
  for at = first, #words - 1, step or 1 do
    if words[at]:lower() == name then return at + 1 end
  end
end

local function position(name)
  return tonumber(redis.sha1hex(run.order .. name):sub(1, 12), 16) + 1
end

-- Sorts a flat list of rows by their first cells, and keeps those between two positions.
local function ordered(cells, width, from, to)
  if failed(cells) then return cells end
  local rows, result = {}, {}
  for at = 1, #cells, width do rows[#rows + 1] = {position(cells[at]), at} end
  if #rows > 1 then note('ordered') end
  table.sort(rows, function(left, right) return left[1] < right[1] end)
  for _, row in ipairs(rows) do
    if row[1] >= (from or 0) and row[1] < (to or math.huge) then
      for at = row[2], row[2] + width - 1 do result[#result + 1] = cells[at] end
    end
  end
  return result
end
