-- Runs the user's `program` with a `redis.call` that goes through the handlers.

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

local noted = {}

-- Tells known.py the name of a command, and each word that may be an option.
local function note_call(words)
  local named = {words[1]}
  for at = 2, #words do
    if #words[at] < 24 and words[at]:match('^%a[%a-]*$') then named[#named + 1] = words[at] end
  end
  local text = table.concat(named, ' ')
  if not noted[text] then note('called', unpack(named)) end
  noted[text] = true
end

function view.pcall(...)
  local words = {...}
  for at = 1, math.max(select('#', ...), 1) do
    -- Versions differ in how they write a fraction.
    if type(words[at]) == 'number' then words[at] = call('echo', words[at]) end
    if type(words[at]) ~= 'string' then return try(...) end
  end
  local name = words[1]:lower()
  if name == 'select' or name == 'move' or name == 'swapdb'
    or (name == 'copy' and option(words, 'db', 4)) then
    note('refused', name:upper() .. ' in a script')
    error('refused')
  end
  note_call(words)
  if run.notes_keys then note('sent', unpack(words)) end
  if not handlers[name] then return try(...) end
  if version == 2 or name == 'increx' or name:match('^sort') then return handlers[name](words) end
  redis.setresp(2)
  local reply = handlers[name](words)
  redis.setresp(3)
  return in_version_3(reply, shapes[name])
end

function view.call(...) return checked(view.pcall(...)) end

local given = setmetatable({}, {__index = view, __newindex = redis}) -- It is read-only.

local _, reply = xpcall(
  function() return program(given, redis.VALKEY_VERSION and given) end, -- Valkey has `server`.
  function(problem) return {err = failed(problem) or 'ERR ' .. tostring(problem)} end)
return {notes, reply}
