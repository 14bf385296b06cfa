-- Channels and databases, of which the server also has those of others.

local function in_server(channel)
  if run.prefix ~= '' and channel:match('^__key%a+@') then
    note('uncontrolled', 'a channel of keyspace events')
  end
  return run.prefix .. channel
end

function handlers.publish(words)
  words[2] = words[2] and in_server(words[2])
  local receivers = pass(words)
  if not failed(receivers) and receivers > 0 then note('published') end
  return receivers
end

handlers.spublish = handlers.publish

function handlers.pubsub(words)
  if #words == 2 and words[2]:lower():match('channels$') then words[3] = '*' end
  for at = 3, #words do words[at] = in_server(words[at]) end
  local reply = pass(words)
  if #words < 3 then return reply end
  for at, cell in ipairs(reply) do
    if type(cell) == 'string' then reply[at] = cell:sub(#run.prefix + 1) end
  end
  return words[2]:lower():match('channels$') and ordered(reply, 1) or reply
end

function handlers.flushall(words)
  if is_forbidden(words) then return pass(words) end
  local reply = try('flushdb', unpack(words, 2))
  if failed(reply) then return reply end
  note('flushed')
  for _, number in ipairs(run.databases) do -- The selected one is the last.
    call('select', number)
    call('flushdb')
  end
  return reply
end
