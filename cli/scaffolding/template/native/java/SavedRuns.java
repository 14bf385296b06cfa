package quorate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.DynamicTest;

/** Replays saved runs, and has Quorate run its campaign. Keep this file as it is. */
final class SavedRuns {
  private static final String ONLY =
      "only the saved runs were tested, since Quorate is not installed or is off";
  private static final String LEAVES =
      "the code may have chosen a state from which this run does not go on";
  private static final String MISSING =
      "Quorate is not on the PATH, but CI is set. "
          + "Install it, or set QUORATE to the empty string to test only the saved runs";

  private SavedRuns() {}

  static Stream<DynamicTest> tests(Steps glue) throws IOException {
    JsonElement saved = JsonParser.parseString(Files.readString(Path.of(glue.spec().runs())));
    List<DynamicTest> tests = new ArrayList<>();
    for (JsonElement element : saved.getAsJsonObject().getAsJsonArray("runs")) {
      JsonObject run = element.getAsJsonObject();
      tests.add(DynamicTest.dynamicTest(run.get("name").getAsString(), () -> replay(glue, run)));
    }
    tests.add(DynamicTest.dynamicTest("campaign", () -> campaign(glue.spec())));
    return tests.stream();
  }

  private static void campaign(Steps.Spec spec) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(spec.campaign());
    command.add(0, System.getenv().getOrDefault("QUORATE", "quorate"));
    Process process;
    try {
      process = new ProcessBuilder(command).redirectErrorStream(true).start();
    } catch (IOException absent) {
      if (!System.getenv().getOrDefault("QUORATE", "").isEmpty()) {
        throw absent;
      }
      if (System.getenv("QUORATE") == null && !System.getenv().getOrDefault("CI", "").isEmpty()) {
        fail(MISSING, absent);
      }
      System.out.println(ONLY);
      assumeTrue(false, ONLY);
      return;
    }
    Stream<String> lines = process.inputReader(StandardCharsets.UTF_8).lines();
    String output = String.join("\n", lines.peek(System.out::println).toList());
    assertEquals(0, process.waitFor(), output + "\nthe exit status of quorate");
  }

  private static void replay(Steps glue, JsonObject run) throws IOException {
    Ending ending = Ending.DECLINED;
    for (int first = 0; ending == Ending.DECLINED; first++) {
      Path folder = Files.createTempDirectory("quorate-");
      var player = new Player(glue);
      ending = take(player, run, folder, first);
      if (ending != Ending.DONE) {
        player.answer(Player.object("type", "close"));
      }
      try (Stream<Path> files = Files.walk(folder)) {
        files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
      }
    }
    assumeTrue(ending == Ending.DONE, LEAVES);
  }

  /** The code may decline a first state, or leave the states that a run lists. */
  private enum Ending {
    DONE,
    DECLINED,
    LEFT
  }

  /**
   * Takes the code through a run, from the first state with a number.
   *
   * <p>A line's `outcomes` are the states that the spec allows after it, of which the first is the
   * planned one. Each comes `from` some outcomes of the previous line. The spec may have `more`.
   * For each outcome of the previous line, `told` has the spec's states that the glue gets.
   */
  private static Ending take(Player player, JsonObject run, Path folder, int first) {
    var planned = new JsonObject();
    JsonElement shown = new JsonObject();
    List<Integer> possible = List.of(0); // the outcomes that fit all that the glue has shown
    var steps = new StringBuilder(run.get("name").getAsString() + ": ");
    steps.append(run.get("note").getAsString()).append("\nafter these steps:\n");
    for (JsonElement element : run.getAsJsonArray("lines")) {
      JsonObject line = element.getAsJsonObject().deepCopy();
      String type = line.get("type").getAsString();
      List<JsonObject> outcomes = outcomesOf(line);
      List<Integer> sources = type.equals("close") ? List.of(0) : possible;
      boolean goesOn =
          sources.stream().allMatch(x -> outcomes.stream().anyMatch(y -> comesFrom(y, List.of(x))));
      if (!goesOn) {
        return Ending.LEFT;
      }
      if (type.equals("begin")) {
        line.add("state", outcomes.get(first).get("state"));
      }
      if (line.has("told")) {
        line = updated(line, line.getAsJsonArray("told").get(sources.get(0)).getAsJsonObject());
      }
      line.addProperty("folder", folder.toString());
      steps.append(line.has("text") ? line.get("text").getAsString() : "");
      JsonObject answer = player.answer(line);
      var further = line.has("further") ? line.getAsJsonArray("further") : new JsonArray();
      for (JsonElement seconds : further) {
        if (shown.equals(answer.get("state"))) {
          line.add("seconds", seconds);
          answer = player.answer(line);
        }
      }
      shown = part(answer, "state");
      boolean isDeclined = type.equals("begin") && answer.has("refuse");
      if (isDeclined && first + 1 < outcomes.size()) {
        return Ending.DECLINED;
      }
      if (line.has("forbidden") && answer.has("refuse")) {
        answer = player.answer(Player.object("type", "project"));
      }
      planned = updated(planned, part(line, "changes"));
      List<String> problems = new ArrayList<>();
      possible = new ArrayList<>();
      for (int number = 0; number < outcomes.size(); number++) {
        JsonObject outcome = outcomes.get(number);
        if (comesFrom(outcome, sources)) {
          JsonObject expected = updated(planned, part(outcome, "differs"));
          String problem = difference(updated(line, outcome), answer, expected);
          problems.add(problem);
          if (problem.isEmpty()) {
            possible.add(number);
          }
        }
      }
      if (possible.isEmpty()) {
        boolean hasMore = line.has("more") && line.get("more").getAsBoolean();
        if (hasMore && (isDeclined || answer.has("state"))) {
          return Ending.LEFT;
        }
        fail(steps + problems.get(0));
      }
    }
    return Ending.DONE;
  }

  private static List<JsonObject> outcomesOf(JsonObject line) {
    if (line.has("outcomes")) {
      return items(line.get("outcomes")).map(JsonElement::getAsJsonObject).toList();
    }
    return List.of(updated(line, Player.object("from", List.of(0))));
  }

  private static boolean comesFrom(JsonObject outcome, List<Integer> sources) {
    return items(outcome.get("from")).anyMatch(source -> sources.contains(source.getAsInt()));
  }

  private static JsonObject updated(JsonObject whole, JsonObject changes) {
    var result = new JsonObject();
    for (JsonObject layer : List.of(whole, changes)) {
      layer.entrySet().forEach(entry -> result.add(entry.getKey(), entry.getValue()));
    }
    return result;
  }

  private static String difference(JsonObject line, JsonObject answer, JsonObject expected) {
    for (String key : List.of("panic", "hang", "refuse")) {
      if (answer.has(key)) {
        return "the code fails (" + key + "): " + answer.get(key).getAsString();
      }
    }
    if (line.has("result") && !fits(answer.get("result"), line.get("result"))) {
      return "the code returns " + answer.get("result") + ", but the spec " + line.get("result");
    }
    JsonObject state = part(answer, "state");
    JsonElement hidden = Player.GSON.toJsonTree(Steps.IGNORE);
    boolean isBlind = state.keySet().stream().map(state::get).allMatch(hidden::equals);
    if (isBlind && line.get("type").getAsString().equals("begin")) {
      return "the glue shows no variable";
    }
    for (String name : state.keySet()) {
      JsonElement want = expected.get(name);
      if (want == null || !fits(state.get(name), want)) {
        return name + " is " + state.get(name) + " in the code, but " + want + " in the spec";
      }
    }
    return "";
  }

  /** Tells if a value can stand for the spec's. "#any" lists spellings, and "#set" elements. */
  private static boolean fits(JsonElement shown, JsonElement want) {
    if (shown instanceof JsonObject fields && fields.has("#ignore")) {
      return true;
    }
    if (want instanceof JsonObject marked && marked.has("#any")) {
      return items(marked.get("#any")).anyMatch(spelling -> fits(shown, spelling));
    }
    if (want instanceof JsonObject marked && marked.has("#set")) {
      JsonElement elements = marked.get("#set");
      return shown.isJsonArray()
          && items(shown).allMatch(x -> items(elements).anyMatch(y -> fits(x, y)))
          && items(elements).allMatch(y -> items(shown).anyMatch(x -> fits(x, y)));
    }
    if (shown instanceof JsonObject given && want instanceof JsonObject fields) {
      return given.keySet().equals(fields.keySet())
          && fields.keySet().stream().allMatch(name -> fits(given.get(name), fields.get(name)));
    }
    if (shown.isJsonObject() && want instanceof JsonArray list) { // It is a function on 1..n.
      var numbered = new JsonObject();
      list.forEach(item -> numbered.add(String.valueOf(numbered.size() + 1), item));
      return fits(shown, numbered);
    }
    if (shown instanceof JsonArray given && want instanceof JsonArray list) {
      return given.size() == list.size()
          && IntStream.range(0, list.size()).allMatch(i -> fits(given.get(i), list.get(i)));
    }
    // Gson compares large numbers only roughly.
    return shown.equals(want) && !(want instanceof JsonPrimitive number && differs(shown, number));
  }

  private static boolean differs(JsonElement shown, JsonPrimitive want) {
    return want.isNumber() && shown.getAsBigDecimal().compareTo(want.getAsBigDecimal()) != 0;
  }

  private static Stream<JsonElement> items(JsonElement list) {
    return StreamSupport.stream(list.getAsJsonArray().spliterator(), false);
  }

  private static JsonObject part(JsonObject whole, String key) {
    return whole.get(key) instanceof JsonObject found ? found : new JsonObject();
  }
}
