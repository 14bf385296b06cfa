package quorate;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Makes code take the steps of a spec. This file fits any spec: keep it as it is.
 *
 * <p>A generated class adds the actions, and the glue extends that. Each run gets a new glue.
 */
@Steps.Options
public abstract class Steps {
  /** Says how the code may be tested. */
  @Inherited
  @Retention(RetentionPolicy.RUNTIME)
  public @interface Options {
    /** Lists the exceptions by which the code refuses a step. */
    Class<? extends Exception>[] refusals() default {};

    /** Lets steps overlap, so the glue's methods must be safe for that too. */
    boolean concurrent() default false;

    /** Has the code's timers tested. The glue must give the code its `timers()`. */
    boolean clock() default false;

    /** Makes a crash end only the process, so that unsynced writes survive. */
    boolean keepsPower() default false;

    /** Lets a file end in zeros after a loss of power. */
    boolean zeros() default false;
  }

  /** Stands for a variable, or a part of one, that the glue cannot see. */
  protected static final Object IGNORE = Map.of("#ignore", true);

  /** A step of the spec. Read its next state only to learn what it chooses, and never copy it. */
  public record Step(JsonArray choices, JsonObject before, JsonObject after) {}

  /** The file of saved runs, the arguments of quorate, and the actions that get a step. */
  record Spec(String runs, List<String> campaign, List<String> withStates) {}

  /** Refuses a step. Any exception that is not among the refusals is a finding. */
  public static final class Refusal extends Exception {
    private static final long serialVersionUID = 1;

    /** Makes a refusal with its reason. */
    public Refusal(String reason) {
      super(reason);
    }
  }

  final Options options = getClass().getAnnotation(Options.class);
  Player player;
  volatile Timers ownTimers;

  abstract Spec spec();

  abstract void begin(JsonObject constants) throws Exception;

  /** Reads the arguments of a step, says that it is ready, and calls the glue. */
  abstract Object apply(String name, JsonObject given, Step step, Runnable ready) throws Exception;

  /** Shows the code's state as the spec's variables. One that is left out is not compared. */
  protected abstract Map<String, ?> project() throws Exception;

  /** Stops the code at the end of a run. */
  protected void stop() throws Exception {}

  /** Returns the actions that the code need not refuse, each with the reason. */
  protected Map<String, String> trusted() {
    return Map.of();
  }

  /**
   * Returns a folder whose files survive a crash, as far as they are synced. It is empty at first.
   * With several nodes, give each the folder with its name in the spec.
   */
  protected final Path folder(String name) {
    try {
      String above = player.setup.get("folder").getAsString();
      return Files.createDirectories(Path.of(above, name.replace('/', '-')));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** Returns the clock and the schedulers for the code. It needs the option `clock`. */
  protected final synchronized Timers timers() {
    if (!options.clock()) {
      throw new IllegalStateException("timers() needs the option `clock`");
    }
    ownTimers = ownTimers == null ? new Timers() : ownTimers;
    return ownTimers;
  }

  /** Returns the spec's first state. */
  protected final JsonObject initial() {
    return player.initial;
  }

  /** Returns the mistakes that the user has switched on. */
  protected final List<String> flaws() {
    return List.of(Player.GSON.fromJson(player.setup.get("flaws"), String[].class));
  }

  /** Says that the code has just sent a message, after which no crash may undo the step. */
  protected final void sent() {
    player.sent();
  }

  /** Refuses a step unless a condition holds. */
  protected static void require(boolean condition) throws Refusal {
    if (!condition) {
      throw new Refusal("the code declines");
    }
  }

  /** Reads a private field. */
  @SuppressWarnings("unchecked")
  protected static <T> T field(Object owner, String name) {
    for (Class<?> type = owner.getClass(); type != null; type = type.getSuperclass()) {
      try {
        Field found = type.getDeclaredField(name);
        found.setAccessible(true);
        return (T) found.get(owner);
      } catch (ReflectiveOperationException absent) {
        continue;
      }
    }
    throw new IllegalArgumentException(owner.getClass().getName() + " has no field " + name);
  }

  /**
   * Replays each saved run as a test, and then has Quorate run its campaign. If Quorate has started
   * this process, the only test takes Quorate's steps.
   */
  @TestFactory
  public Stream<DynamicTest> quorate() throws IOException {
    if (Lines.CHANNEL != null) {
      return Stream.of(DynamicTest.dynamicTest("campaign", new Player(this)::serve));
    }
    return SavedRuns.tests(this);
  }
}
