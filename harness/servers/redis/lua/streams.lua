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

-- Yields the id, the consumer and the time of delivery of each pending entry.
local function pending(key, group, ...)
  local entries = try('xpending', key, group, '-', '+', '1000000000', ...)
  local now = real_now()
  local at = 0
  return function()
    repeat at = at + 1 until not entries[at] or entries[at][3] >= 0 -- XNACK leaves no time.
    if entries[at] then return entries[at][1], entries[at][2], now - entries[at][3] end
  end
end

local function restamp(key, group, consumer, id, delivery)
  return call('xrange', key, id, id)[1] -- A claim drops a deleted entry.
    and call('xclaim', key, group, consumer, 0, id, 'time', digits(delivery), 'justid')
end

-- A group with deliveries from before the run is somebody else's, and keeps its real times.
-- A later delivery to a consumer outside the run has no virtual time, so it seems never to be idle.
local function is_foreign(key, group, reads_idle_times)
  local first = math.huge
  for _, _, delivery in pending(key, group) do
    if delivery > REAL then first = math.min(first, delivery) end
  end
  if first < (reads_idle_times and math.huge or run.started) then
    note('uncontrolled', 'the idle time of an entry that was delivered outside the run')
  end
  return first < run.started
end

local function adopt_deliveries(key, group, consumer)
  if is_foreign(key, group) then return end
  note('group', key, group)
  if stamp(0) > REAL then note('uncontrolled', 'idle times after 16 days') end
  for id, _, delivery in pending(key, group, consumer) do
    if delivery > REAL and not restamp(key, group, consumer, id, stamp(0)) then
      note('uncontrolled', 'the idle time of a deleted entry')
    end
  end
end

function handlers.adopt_deliveries(words)
  local group = option(words, 'group', 2)
  local first = option(words, 'streams', 5)
  for at = first, (first + #words) / 2 do
    adopt_deliveries(words[at], words[group], words[group + 1])
  end
end

function handlers.restore_deliveries(words)
  for id, consumer, delivery in pending(words[2], words[3]) do
    if delivery < REAL then
      restamp(words[2], words[3], consumer, id, real_now() - idle_since(delivery))
    end
  end
end

function handlers.xreadgroup(words)
  local reply = pass(words)
  if not failed(reply) then handlers.adopt_deliveries(words) end
  return reply
end

function handlers.xpending(words)
  if #words < 6 or is_foreign(words[2], words[3], true) then return pass(words) end
  if words[4]:lower() == 'idle' then words[5] = least_idle(words[5]) end
  local now = real_now()
  local entries = pass(words)
  for _, entry in ipairs(entries) do
    if entry[3] >= 0 then entry[3] = math.max(idle_since(now - entry[3]), 0) end
  end
  return entries
end

function handlers.xclaim(words)
  if #words < 6 or is_foreign(words[2], words[3], true) then return pass(words) end
  for at = 7, #words - 1 do
    local name = words[at]:lower()
    local amount = integer(words[at + 1])
    if amount and (name == 'idle' or name == 'time') then
      local delivery = stamp(math.max(name == 'idle' and amount or run.now - amount, 0))
      if delivery == 0 then note('uncontrolled', 'XCLAIM with an idle time of over a day') end
      words[at] = 'time'
      words[at + 1] = digits(delivery)
    end
  end
  words[5] = least_idle(words[5])
  local reply = pass(words)
  adopt_deliveries(words[2], words[3], words[4])
  return reply
end

handlers.xautoclaim = handlers.xclaim

-- The number of words of each option that may come before the id.
local widths = {nomkstream = 1, keepref = 1, delref = 1, acked = 1,
  maxlen = 2, minid = 2, limit = 2}

function handlers.xadd(words)
  local at = 3
  while words[at + 1] and widths[words[at]:lower()] do
    at = at + widths[words[at]:lower()] + (words[at + 1]:match('^[=~]$') and 1 or 0)
  end
  if words[at] ~= '*' then return pass(words) end
  local date = digits(run.now)
  local facts = try('xinfo', 'stream', words[2])
  if not failed(facts) then
    local last = facts[option(facts, 'last-generated-id', 1, 2)]:match('%d+')
    if tonumber(last) > run.now then date = last end
  end
  words[at] = date .. '-*'
  return pass(words)
end
