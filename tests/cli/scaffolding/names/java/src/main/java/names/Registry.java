package names;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Semaphore;

/** The registry of examples/names. The variable MISTAKE switches one mistake on. */
final class Registry {
  private static final String MISTAKE = System.getenv().getOrDefault("MISTAKE", "");

  private final Path folder;
  private final Map<String, String> owners = new HashMap<>();

  Registry(Path folder) throws IOException {
    this.folder = folder;
    try (FileChannel log = FileChannel.open(folder.resolve("log"), CREATE, WRITE)) {
      String data = Files.readString(folder.resolve("log"));
      String whole = data.substring(0, data.lastIndexOf('\n') + 1);
      log.truncate(whole.length());
      whole.lines().map(line -> line.split(" ")).forEach(words -> set(words[0], words[1]));
    }
    syncFolder();
  }

  void register(String name, String user) throws IOException {
    System.out.println(user + " wants " + name);
    if (MISTAKE.equals("race") && !owners.containsKey(name)) {
      record(name, user);
      return;
    }
    synchronized (this) {
      if (owners.containsKey(name) && !MISTAKE.equals("guard")) {
        throw new IllegalArgumentException("taken");
      }
      record(name, user);
    }
  }

  synchronized void release(String name, String user) throws IOException {
    if (!user.equals(owners.get(name))) {
      throw new IllegalArgumentException("not the owner");
    }
    if (MISTAKE.equals("panic")) {
      var cause = new IllegalStateException("no release"); // the panic
      throw new IOException("wrapped", cause);
    }
    new Semaphore(MISTAKE.equals("hang") ? 0 : 1).acquireUninterruptibly(); // the hang
    record(name, "-");
  }

  synchronized void compact() throws IOException {
    var records = new StringBuilder();
    owners.forEach((name, user) -> records.append(name + " " + user + "\n"));
    Path next = folder.resolve("log.new");
    Files.writeString(next, records, CREATE, TRUNCATE_EXISTING, DSYNC);
    try (FileChannel log = FileChannel.open(next, WRITE)) {
      log.force(true);
    }
    Files.move(next, folder.resolve("log"), ATOMIC_MOVE);
    if (!MISTAKE.equals("durability")) {
      syncFolder();
    }
  }

  private synchronized void record(String name, String user) throws IOException {
    Files.writeString(folder.resolve("log"), name + " " + user + "\n", APPEND, DSYNC);
    set(name, user);
  }

  private void set(String name, String user) {
    owners.compute(name, (key, old) -> user.equals("-") ? null : user);
  }

  private void syncFolder() throws IOException {
    try (FileChannel channel = FileChannel.open(folder)) {
      channel.force(true);
    }
  }
}
