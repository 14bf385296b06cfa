package quorate;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Constructor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/** Answers the lines of the mode "steps", from Quorate or from a saved run. Keep it as it is. */
final class Player {
  static final Gson GSON = new GsonBuilder().serializeNulls().disableHtmlEscaping().create();
  private static final ExecutorService THREADS = Executors.newCachedThreadPool(Player::daemon);
  private static final ExecutorService IN_TURN = Executors.newSingleThreadExecutor(Player::daemon);
  private static final boolean IS_DEBUGGED =
      ManagementFactory.getRuntimeMXBean().getInputArguments().toString().contains("jdwp");

  JsonObject setup = object("seconds", 10);
  JsonObject initial;
  private final Steps example;
  private final AtomicInteger launched = new AtomicInteger();
  private final AtomicReference<Throwable> uncaught = new AtomicReference<>();
  private volatile Steps latest; // the glue, also while it starts or stops
  private Steps glue;
  private Lines lines;

  Player(Steps example) {
    this.example = example;
  }

  void serve() throws IOException {
    lines = new Lines();
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> uncaught.set(error));
    for (String text = lines.receive(); text != null; text = lines.receive()) {
      JsonObject line = JsonParser.parseString(text).getAsJsonObject();
      if (line.get("type").getAsString().equals("hello")) {
        lines.send(greeting().toString());
      } else if (line.has("steps")) {
        launch(List.of(GSON.fromJson(line.get("steps"), JsonObject[].class)));
      } else if (line.has("id")) {
        launch(List.of(line));
      } else {
        lines.send(answer(line, IN_TURN, () -> {}).toString());
      }
    }
  }

  private JsonElement greeting() {
    JsonObject options = object("plain", true);
    options.add("with_states", GSON.toJsonTree(example.spec().withStates()));
    options.addProperty("concurrent", example.options.concurrent());
    options.addProperty("clock", example.options.clock());
    options.add("trusted", GSON.toJsonTree(example.trusted()));
    options.addProperty("power_loss", !example.options.keepsPower());
    options.addProperty("zeros", example.options.zeros());
    return GSON.toJsonTree(Map.of("version", 1, "mode", "steps", "options", options));
  }

  /** Begins steps at the same moment, each in a thread. */
  private void launch(List<JsonObject> steps) {
    var absent = new AtomicInteger(steps.size());
    Runnable together =
        () -> {
          absent.decrementAndGet();
          // It spins, so that the steps are on different cores when they begin.
          for (long spins = 0; absent.get() > 0; spins++) {
            if (spins > 1_000_000) {
              Thread.yield();
            }
          }
        };
    launched.addAndGet(steps.size());
    for (JsonObject step : steps) {
      THREADS.execute(
          () -> {
            var threads = example.options.concurrent() ? THREADS : IN_TURN;
            JsonObject answer = answer(step, threads, together);
            answer.add("id", step.get("id"));
            launched.decrementAndGet();
            lines.send(answer.toString());
          });
    }
  }

  JsonObject answer(JsonObject line) {
    return answer(line, THREADS, () -> {});
  }

  /** Handles a line, and turns an exception or a hang into its answer. */
  private JsonObject answer(JsonObject line, ExecutorService threads, Runnable together) {
    long seconds = IS_DEBUGGED ? Long.MAX_VALUE : Math.max(1, setup.get("seconds").getAsLong());
    var worker = new AtomicReference<>(new Thread());
    Future<JsonObject> done =
        threads.submit(
            () -> {
              worker.set(Thread.currentThread());
              return handle(line, together);
            });
    try {
      JsonObject answer = awaited(done, worker, seconds);
      Throwable error = uncaught.getAndSet(null);
      return error == null ? answer : object("panic", Lines.describe(error));
    } catch (ExecutionException failed) {
      return object("panic", Lines.describe(failed.getCause()));
    } catch (TimeoutException | InterruptedException late) {
      var text = new StringBuilder("no answer within " + seconds + " s");
      for (StackTraceElement frame : worker.get().getStackTrace()) {
        text.append("\n\tat ").append(frame);
      }
      return object("hang", text.toString());
    }
  }

  /** A step may wait for a task or for a real thread, so the clock leaps only after a second. */
  private JsonObject awaited(Future<JsonObject> done, AtomicReference<Thread> worker, long seconds)
      throws ExecutionException, InterruptedException, TimeoutException {
    long waited = 0; // milliseconds
    for (long round = 0; example.options.clock() && round / 1000 < seconds; round++) {
      try {
        return done.get(1, TimeUnit.MILLISECONDS);
      } catch (TimeoutException late) {
        Timers timers = latest == null ? null : latest.ownTimers;
        if (timers != null && worker.get().getState().name().endsWith("WAITING")) {
          boolean mayLeap = ++waited > 1000;
          THREADS.execute(() -> timers.tick(mayLeap));
        }
      }
    }
    return done.get(example.options.clock() ? 0 : seconds, TimeUnit.SECONDS);
  }

  private JsonObject handle(JsonObject line, Runnable together) throws Exception {
    var answer = new JsonObject();
    String type = line.get("type").getAsString();
    try {
      switch (type) {
        case "start" -> setup = line;
        case "begin" -> begin(line);
        case "apply" -> answer = object("result", apply(line, together));
        case "advance" -> advance(line.get("seconds").getAsDouble(), together);
        case "close" -> close();
        default -> {
          // Other lines only ask for the state.
        }
      }
    } catch (Exception error) {
      boolean isListed = Stream.of(example.options.refusals()).anyMatch(x -> x.isInstance(error));
      if (!isListed && !(error instanceof Steps.Refusal)) {
        throw error;
      }
      return object("refuse", error.toString());
    }
    if (glue != null && example.options.clock() && !line.has("id")) {
      advance(0, () -> {});
    }
    if (type.equals("project") || line.has("project")) {
      answer.add("state", GSON.toJsonTree(glue.project()));
    }
    return answer;
  }

  private void begin(JsonObject line) throws Exception {
    Constructor<? extends Steps> constructor = example.getClass().getDeclaredConstructor();
    constructor.setAccessible(true);
    Steps made = constructor.newInstance();
    made.player = this;
    latest = made;
    initial = line.getAsJsonObject("state");
    glue = null;
    made.begin(setup.getAsJsonObject("constants"));
    if (example.options.clock() && made.ownTimers == null) {
      throw new IllegalStateException("give the code its timers(), or set `clock` to false");
    }
    glue = made;
  }

  private void advance(double seconds, Runnable together) {
    together.run();
    glue.timers().advance(Duration.ofMillis(Math.round(1000 * seconds)));
  }

  private Object apply(JsonObject line, Runnable together) throws Exception {
    var step =
        new Steps.Step(
            line.getAsJsonArray("choices"),
            line.getAsJsonObject("before"),
            line.getAsJsonObject("after"));
    String action = line.get("action").getAsString();
    return glue.apply(action, line.getAsJsonObject("arguments"), step, together);
  }

  private void close() throws Exception {
    Steps last = glue;
    glue = null;
    if (last != null) {
      last.stop();
    }
  }

  void sent() {
    if (launched.get() > 0) {
      lines.send(object("sent", true).toString());
    }
  }

  static JsonObject object(String key, Object value) {
    var made = new JsonObject();
    made.add(key, GSON.toJsonTree(value));
    return made;
  }

  private static Thread daemon(Runnable work) {
    var thread = new Thread(work);
    thread.setDaemon(true);
    return thread;
  }
}
