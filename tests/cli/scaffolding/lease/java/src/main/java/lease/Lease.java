package lease;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.time.Instant;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** One lease, which a reaper ends. The variable MISTAKE plants a mistake. */
class Lease {
  static final String LAPSED = "lapsed";
  private static final String MISTAKE = System.getenv().getOrDefault("MISTAKE", "");

  volatile String value; // the holder, or why there is none
  private final Path file;
  private final Clock clock;
  private final ScheduledExecutorService scheduler;
  private volatile Instant deadline;

  Lease(Path folder, Clock clock, ScheduledExecutorService scheduler) throws IOException {
    this.file = folder.resolve("lease");
    this.clock = clock;
    this.scheduler = scheduler;
    value = Files.exists(file) ? Files.readString(file) : "";
    deadline = clock.instant().plusSeconds(3600);
    if (!(MISTAKE.equals("no_reaper_after_restart") && isHeld())) {
      scheduler.scheduleAtFixedRate(this::reap, 1, 1, TimeUnit.MINUTES);
    }
  }

  private boolean isHeld() {
    return !value.isEmpty() && !value.equals(LAPSED);
  }

  boolean acquire(String client) throws Exception {
    scheduler.schedule(() -> {}, 5, TimeUnit.MILLISECONDS).get(); // as a batch of requests would
    synchronized (this) {
      if (isHeld()) {
        return false;
      }
      deadline = clock.instant().plusSeconds(3600);
      store(client);
      return true;
    }
  }

  synchronized boolean release(String client) {
    boolean isHolder = value.equals(client);
    if (isHolder) {
      store("");
    }
    return isHolder;
  }

  private void reap() {
    boolean seemsHeld = MISTAKE.equals("looks_before_its_turn") && isHeld();
    synchronized (MISTAKE.equals("reaps_unlocked") ? new Object() : this) {
      if ((seemsHeld || isHeld()) && !clock.instant().isBefore(deadline)) {
        store(LAPSED);
      }
    }
  }

  private void store(String next) {
    try {
      Path draft = Files.writeString(file.resolveSibling("draft-" + next), next);
      if (!(MISTAKE.equals("reaper_does_not_sync") && next.equals(LAPSED))) {
        sync(draft);
      }
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
      sync(file.getParent());
      value = next;
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  private static void sync(Path path) throws IOException {
    try (var channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }
}
