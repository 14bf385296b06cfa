-- Expiry: see NOTE(shifted-deadlines).

local units = {ex = {1000, run.now}, px = {1, run.now}, exat = {1000, 0}, pxat = {1, 0}}

local function is_shifted(stored) return stored >= SHIFT and stored < 2^53 end

local function deadline(key, unit, amount)
  local date = units[unit][1] * amount + units[unit][2]
  if date <= run.now then return '1' end
  if not is_shifted(date + SHIFT) then return digits(date) end
  note('deadline', key, date + SHIFT)
  return digits(date + SHIFT)
end

local function with_options(first)
  return function(words)
    local chosen
    for at = first, #words - 1 do
      local unit = words[at]:lower()
      local amount = integer(words[at + 1])
      if at > first and words[at - 1]:lower():match('^ifd?[en][qe]$') then unit = 'a value' end
      if units[unit] and amount and amount > 0 and unit == (chosen or unit) then
        chosen = unit
        words[at] = 'pxat'
        words[at + 1] = deadline(words[2], unit, amount)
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
    if #words ~= 4 or not amount or amount <= 0 or is_forbidden(words) then return pass(words) end
    return try('set', words[2], words[4], 'pxat', deadline(words[2], unit, amount))
  end
end

local function expiring(unit)
  return function(words)
    local amount = integer(words[3])
    if not amount or is_forbidden(words) then return pass(words) end
    local stored = words[4] and call('pexpiretime', words[2]) or 0
    if stored > 0 and not is_shifted(stored) then -- GT and LT must compare real times.
      note('read', stored)
      return pass(words)
    end
    return try('pexpireat', words[2], deadline(words[2], unit, amount), unpack(words, 4))
  end
end

local function reading(unit)
  return function(words)
    local stored = try('pexpiretime', unpack(words, 2))
    if failed(stored) or stored < 0 or is_forbidden(words) then return pass(words) end
    note('read', stored)
    if not is_shifted(stored) then return pass(words) end
    return math.floor((stored - SHIFT - units[unit][2]) / units[unit][1] + 0.5)
  end
end

function handlers.set(words)
  local reply = with_options(4)(words)
  local options = table.concat(words, ' ', 4):lower()
  if not reply and options:find('nx') and options:find('pxat') then note('contended') end
  return reply
end

function handlers.msetex(words) return with_options(3 + 2 * (integer(words[2]) or 0))(words) end

handlers.getex = with_options(3)
handlers.increx = with_options(3)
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
    words[3] = deadline(words[2], option(words, 'absttl', 5) and 'pxat' or 'px', amount)
  end
  return pass(words)
end

function handlers.time()
  return {digits(math.floor(run.now / 1000)), digits(run.now % 1000 * 1000 + run.micros)}
end
