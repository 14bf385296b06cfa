import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import quorate.Lines;

/**
 * Runs nodes for Quorate. This file fits any protocol: keep it as it is.
 *
 * <p>Messages and stored values stay in this process, and Quorate refers to them by number. They
 * need no serialisation, but must not change once they are sent or stored.
 */
public final class Quorate {
  private Quorate() {}

  /** The code that runs when a piece of work has ended. */
  public interface Continuation {
    void run() throws Exception;
  }

  /**
   * One life of a node. Each method finishes its work before it returns.
   *
   * @param <M> a message, whose toString shows its content, as that of a record does
   * @param <S> the value that survives a crash
   */
  public abstract static class Node<M, S> {
    private Cluster<M, S> cluster;
    private String name;
    private Path folder;
    private long now;
    private Random random;
    private Reaction reaction;
    private final List<Continuation> work = new ArrayList<>();

    /** Starts the node with the value that it has last stored, or with null. */
    protected abstract void start(S stored) throws Exception;

    protected abstract void request(long id, String action, Map<?, ?> arguments) throws Exception;

    protected abstract Map<String, Object> state();

    protected abstract void receive(String from, M message) throws Exception;

    protected void timeout(String timer) throws Exception {}

    /** Lets one tick pass, with the option "tick". */
    protected void tick() throws Exception {}

    /** Tells the node of a broken connection, with the option "connections". */
    protected void disconnected(String peer) throws Exception {}

    public final String name() {
      return name;
    }

    public final List<String> nodes() {
      return strings(cluster.setup.get("nodes"));
    }

    public final List<String> peers() {
      return nodes().stream().filter(node -> !node.equals(name)).toList();
    }

    public final Map<?, ?> parameters() {
      return (Map<?, ?>) cluster.setup.get("parameters");
    }

    public final List<String> flaws() {
      return strings(cluster.setup.get("flaws"));
    }

    /** Returns a folder of its own, whose files survive a crash. */
    public final Path folder() {
      return folder;
    }

    /** Returns the node's clock, in milliseconds. */
    public final long now() {
      return now;
    }

    public final void send(String to, M message) {
      String label = message + " #" + cluster.messages.size();
      cluster.messages.add(message);
      reaction.send.add(Json.object("to", to, "message", label));
    }

    /** Replaces the value that survives a crash. */
    public final void store(S value) {
      reaction.send.add(Json.object("store", cluster.stored.size()));
      cluster.stored.add(value);
    }

    /** Starts or restarts a timer. */
    public final void setTimer(String timer, long milliseconds) {
      reaction.timers.put(timer, milliseconds);
    }

    public final void cancelTimer(String timer) {
      reaction.timers.put(timer, null);
    }

    /** Begins work that may take time, such as a write. `then` runs when it has ended. */
    public final void work(Continuation then) {
      work.add(then);
      reaction.work.add(work.size());
    }

    /** Tells a client that its request has succeeded. */
    public final void answer(long id, Object value) {
      reaction.answers.add(Json.object("id", id, "value", value));
    }

    /** Tells a client that its request will never take effect. In doubt, do not answer. */
    public final void refuse(long id) {
      reaction.answers.add(Json.object("id", id, "refused", true));
    }

    /** Returns a number below the limit. It follows the run's seed, so the run can be repeated. */
    public final int random(int limit) {
      return random.nextInt(limit);
    }
  }

  /** Runs nodes until the input ends. An exception in a node is reported as a finding. */
  public static <M, S> void serve(Supplier<Node<M, S>> newNode, Map<String, ?> options)
      throws IOException {
    var lines = new Lines();
    Cluster<M, S> cluster = null;
    for (String line = lines.receive(); line != null; line = lines.receive()) {
      Map<?, ?> event = (Map<?, ?>) Json.parse(line);
      Map<String, Object> reply = Map.of();
      switch ((String) event.get("type")) {
        case "hello" -> reply = Json.object("version", 1, "mode", "nodes", "options", options);
        case "reset" -> cluster = new Cluster<>(newNode, event);
        case "crash" -> cluster.running.remove(event.get("node"));
        default -> reply = cluster.react(event);
      }
      lines.send(Json.write(reply));
    }
  }

  private static final class Reaction {
    final List<Object> send = new ArrayList<>();
    final Map<String, Long> timers = new LinkedHashMap<>();
    final List<Object> answers = new ArrayList<>();
    final List<Integer> work = new ArrayList<>();
  }

  private static final class Cluster<M, S> {
    final Supplier<Node<M, S>> newNode;
    final Map<?, ?> setup;
    final Map<String, Node<M, S>> running = new HashMap<>();
    final List<M> messages = new ArrayList<>();
    final List<S> stored = new ArrayList<>();

    Cluster(Supplier<Node<M, S>> newNode, Map<?, ?> setup) {
      this.newNode = newNode;
      this.setup = setup;
    }

    Map<String, Object> react(Map<?, ?> event) {
      try {
        if (event.get("type").equals("start")) {
          add(event);
        }
        Node<M, S> node = running.get(event.get("node"));
        node.now = (Long) event.get("now");
        node.reaction = new Reaction();
        dispatch(node, event);
        return Json.object(
            "state", node.state(),
            "send", node.reaction.send,
            "timers", node.reaction.timers,
            "answers", node.reaction.answers,
            "work", node.reaction.work);
      } catch (Exception | AssertionError | StackOverflowError error) {
        return Json.object("panic", Lines.describe(error));
      }
    }

    void add(Map<?, ?> start) {
      Node<M, S> node = newNode.get();
      node.cluster = this;
      node.name = (String) start.get("node");
      node.folder = Path.of((String) start.get("folder"));
      node.random = new Random((Long) start.get("seed"));
      running.put(node.name, node);
    }

    void dispatch(Node<M, S> node, Map<?, ?> event) throws Exception {
      switch ((String) event.get("type")) {
        case "start" -> {
          Long position = (Long) event.get("stored");
          node.start(position == null ? null : stored.get(position.intValue()));
        }
        case "request" -> {
          Map<?, ?> arguments = (Map<?, ?>) event.get("arguments");
          node.request((Long) event.get("id"), (String) event.get("action"), arguments);
        }
        case "deliver" -> {
          String label = (String) event.get("message");
          int position = Integer.parseInt(label.substring(label.lastIndexOf('#') + 1));
          node.receive((String) event.get("from"), messages.get(position));
        }
        case "timeout" -> node.timeout((String) event.get("timer"));
        case "tick" -> node.tick();
        case "disconnect" -> node.disconnected((String) event.get("peer"));
        case "done" -> node.work.get(((Long) event.get("work")).intValue() - 1).run();
        default -> {}
      }
    }
  }

  private static List<String> strings(Object list) {
    return ((List<?>) list).stream().map(String.class::cast).toList();
  }
}
