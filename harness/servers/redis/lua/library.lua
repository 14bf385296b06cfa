-- Registers the functions of the user's `library` under the run's TAG. Each call is `translated`.

local view = {log = redis.log, LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  REDIS_VERSION = redis.REDIS_VERSION, REDIS_VERSION_NUM = redis.REDIS_VERSION_NUM}

function view.register_function(name, callback)
  local given = callback and {function_name = name, callback = callback} or name
  local original = given.callback
  local function run(keys, arguments)
    return translated(arguments, function(...)
      rebind(...)
      return original(keys, arguments)
    end)
  end
  redis.register_function{function_name = TAG .. given.function_name, flags = given.flags,
    callback = original and run}
end

library(view, view)
