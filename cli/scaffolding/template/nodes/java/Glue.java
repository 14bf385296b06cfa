import java.io.IOException;
import java.util.Locale;
import java.util.Map;

/** Attaches the Raft to Quorate. Change this file to fit your own Raft. */
public final class Glue extends Quorate.Node<Raft.Message, Raft.Durable> implements Raft.Host {
  private Raft raft;

  /** 1. Starts a node, or restarts it from what it has stored. */
  @Override
  protected void start(Raft.Durable stored) {
    raft = new Raft(name(), peers(), this, stored);
  }

  /** 2. Hands it a request: "client_request" with a value to write, or "read" without one. */
  @Override
  protected void request(long id, String action, Map<?, ?> arguments) {
    if (!raft.propose(id, (String) arguments.get("value"))) {
      refuse(id);
    }
  }

  /** 3. Reports its share of the spec's variables. */
  @Override
  protected Map<String, Object> state() {
    var log =
        raft.log.stream().map(entry -> Json.object("term", entry.term(), "value", entry.value()));
    return Json.object(
        "current_term", raft.term,
        "voted_for", raft.votedFor,
        "role", raft.role.name().toLowerCase(Locale.ROOT),
        "log", log.toList(),
        "commit_index", raft.commitIndex,
        "next_index", raft.nextIndex,
        "match_index", raft.matchIndex);
  }

  @Override
  protected void receive(String from, Raft.Message message) {
    raft.receive(from, message);
  }

  @Override
  protected void timeout(String timer) {
    raft.timeout(timer);
  }

  public static void main(String[] args) throws IOException {
    Quorate.serve(Glue::new, Map.of("answers", "register"));
  }
}
