import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A register that is replicated by Raft. Replace this file with your own Raft.
 *
 * <p>Numbers such as 5.2 are sections of Ongaro and Ousterhout, "In Search of an Understandable
 * Consensus Algorithm". The first entry of a log has index 1.
 */
final class Raft {
  private static final int HEARTBEAT_MS = 50;
  private static final int ELECTION_MS = 150;

  /** Does all input and output for a server. */
  interface Host {
    void send(String to, Message message);

    void store(Durable state);

    void setTimer(String timer, long milliseconds);

    void answer(long request, Object value);

    int random(int limit);
  }

  enum Role {
    FOLLOWER,
    CANDIDATE,
    LEADER
  }

  /** A write if it has a value, a read if it has only a request, and otherwise empty. */
  record Entry(int term, Long request, String value) {}

  /** The state that survives a crash. */
  record Durable(int term, String votedFor, List<Entry> log) {}

  sealed interface Message {
    int term();
  }

  record RequestVote(int term, int lastIndex, int lastTerm) implements Message {}

  record Vote(int term, boolean granted) implements Message {}

  record Append(int term, int prevIndex, int prevTerm, int commit, List<Entry> entries)
      implements Message {}

  record Appended(int term, boolean success, int index) implements Message {}

  int term;
  String votedFor;
  final List<Entry> log = new ArrayList<>();
  Role role = Role.FOLLOWER;
  int commitIndex;
  final Map<String, Integer> nextIndex = new HashMap<>();
  final Map<String, Integer> matchIndex = new HashMap<>();

  private final String name;
  private final List<String> peers;
  private final Host host;
  private final Set<String> votes = new HashSet<>();
  private final Set<Long> waiting = new HashSet<>(); // the requests whose clients wait here
  private String register;

  Raft(String name, List<String> peers, Host host, Durable stored) {
    this.name = name;
    this.peers = peers;
    this.host = host;
    if (stored != null) {
      term = stored.term();
      votedFor = stored.votedFor();
      log.addAll(stored.log());
    }
    resetElectionTimer();
  }

  /** Begins a write, or a read if the value is null. Returns false unless this server leads. */
  boolean propose(long request, String value) {
    if (role != Role.LEADER) {
      return false;
    }
    waiting.add(request);
    append(new Entry(term, request, value));
    return true;
  }

  void timeout(String timer) {
    if (timer.equals("heartbeat") && role == Role.LEADER) {
      broadcast();
    } else if (timer.equals("election") && role != Role.LEADER) {
      startElection();
    }
  }

  void receive(String from, Message message) {
    if (message.term() > term) {
      enterTerm(message.term());
    }
    if (message instanceof RequestVote request) {
      onRequestVote(from, request);
    } else if (message instanceof Vote vote) {
      onVote(from, vote);
    } else if (message instanceof Append request) {
      onAppend(from, request);
    } else if (message instanceof Appended reply) {
      onAppended(from, reply);
    }
  }

  // Elections (5.2)

  private void enterTerm(int newTerm) {
    if (role == Role.LEADER) {
      resetElectionTimer();
    }
    role = Role.FOLLOWER;
    term = newTerm;
    votedFor = null;
    persist();
  }

  private void startElection() {
    role = Role.CANDIDATE;
    term++;
    votedFor = name;
    persist();
    resetElectionTimer();
    for (String peer : peers) {
      host.send(peer, new RequestVote(term, log.size(), termAt(log.size())));
    }
    votes.clear();
    countVote(name);
  }

  private void onRequestVote(String from, RequestVote request) {
    boolean granted = request.term() == term && (votedFor == null || votedFor.equals(from));
    granted &= isUpToDate(request); // the election restriction (5.4.1)
    if (granted) {
      votedFor = from;
      persist();
      resetElectionTimer();
    }
    host.send(from, new Vote(term, granted));
  }

  private boolean isUpToDate(RequestVote request) {
    int ownTerm = termAt(log.size());
    return request.lastTerm() > ownTerm
        || (request.lastTerm() == ownTerm && request.lastIndex() >= log.size());
  }

  private void onVote(String from, Vote vote) {
    if (role == Role.CANDIDATE && vote.term() == term && vote.granted()) {
      countVote(from);
    }
  }

  private void countVote(String voter) {
    votes.add(voter);
    if (!isMajority(votes.size())) {
      return;
    }
    role = Role.LEADER;
    for (String peer : peers) {
      nextIndex.put(peer, log.size() + 1);
      matchIndex.put(peer, 0);
    }
    append(new Entry(term, null, null)); // An empty entry commits those of earlier terms (8).
  }

  // Replication (5.3)

  private void append(Entry entry) {
    log.add(entry);
    persist();
    advanceCommit();
    broadcast();
  }

  private void broadcast() {
    peers.forEach(this::replicate);
    host.setTimer("heartbeat", HEARTBEAT_MS);
  }

  private void replicate(String peer) {
    int previous = nextIndex.get(peer) - 1;
    List<Entry> entries = List.copyOf(log.subList(previous, log.size()));
    host.send(peer, new Append(term, previous, termAt(previous), commitIndex, entries));
  }

  private void onAppend(String from, Append request) {
    if (request.term() == term) {
      role = Role.FOLLOWER;
      resetElectionTimer();
    }
    if (request.term() < term || !hasEntry(request.prevIndex(), request.prevTerm())) {
      // The leader can go on after the committed entries, since it has them too.
      host.send(from, new Appended(term, false, commitIndex));
      return;
    }
    int index = request.prevIndex();
    for (Entry entry : request.entries()) {
      index++;
      // Only a conflict cuts the log, since this message may be an old one.
      if (!hasEntry(index, entry.term())) {
        log.subList(index - 1, log.size()).clear();
        log.add(entry);
      }
    }
    if (!request.entries().isEmpty()) {
      persist();
    }
    commitUpTo(Math.min(request.commit(), index));
    host.send(from, new Appended(term, true, index));
  }

  private void onAppended(String from, Appended reply) {
    if (role != Role.LEADER || reply.term() != term || reply.index() < matchIndex.get(from)) {
      return;
    }
    if (reply.success()) {
      matchIndex.put(from, reply.index());
      nextIndex.put(from, reply.index() + 1);
      advanceCommit();
    } else if (reply.index() + 1 < nextIndex.get(from)) {
      nextIndex.put(from, reply.index() + 1);
      replicate(from);
    }
  }

  private void advanceCommit() {
    for (int index = commitIndex + 1; index <= log.size(); index++) {
      // A majority is not enough for an entry of an earlier term (5.4.2).
      if (isMajority(copiesOf(index)) && termAt(index) == term) {
        commitUpTo(index);
      }
    }
  }

  private long copiesOf(int index) {
    return 1 + matchIndex.values().stream().filter(match -> match >= index).count();
  }

  private void commitUpTo(int index) {
    while (commitIndex < index) {
      Entry entry = log.get(commitIndex);
      commitIndex++;
      if (entry.value() != null) {
        register = entry.value();
      }
      if (waiting.remove(entry.request())) {
        host.answer(entry.request(), register);
      }
    }
  }

  // Helpers

  private int termAt(int index) {
    return index == 0 ? 0 : log.get(index - 1).term();
  }

  private boolean hasEntry(int index, int entryTerm) {
    return index <= log.size() && termAt(index) == entryTerm;
  }

  private boolean isMajority(long count) {
    return 2 * count > peers.size() + 1;
  }

  private void resetElectionTimer() {
    host.setTimer("election", ELECTION_MS + host.random(ELECTION_MS));
  }

  private void persist() {
    host.store(new Durable(term, votedFor, List.copyOf(log)));
  }
}
