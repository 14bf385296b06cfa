package names;

import java.util.HashMap;
import java.util.Map;
import quorate.NamesSpec;

@NamesSpec.Options(refusals = IllegalArgumentException.class, concurrent = true)
class NamesQuorateTest extends NamesSpec {
  private Registry registry;

  protected void start() throws Exception {
    recover();
  }

  protected void register(String n, String u) throws Exception {
    registry.register(n, u);
  }

  protected void release(String n, String u) throws Exception {
    registry.release(n, u);
  }

  protected void compact() throws Exception {
    registry.compact();
  }

  protected void crash() {
    registry = null;
  }

  protected void recover() throws Exception {
    registry = new Registry(folder("data"));
  }

  protected Map<String, ?> project() {
    if (registry == null) {
      return Map.of("up", false);
    }
    Map<String, String> owner = new HashMap<>(field(registry, "owners"));
    constants.name().forEach(name -> owner.putIfAbsent(name, null));
    return Map.of("up", true, "owner", owner);
  }
}
