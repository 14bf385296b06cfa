package names;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import quorate.NamesSpec;

class NamesQuorateTest extends NamesSpec {
  private List<String> names;
  private Registry registry;

  protected void start(Constants constants) throws Exception {
    names = constants.name();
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
    names.forEach(name -> owner.putIfAbsent(name, null));
    return Map.of("up", true, "owner", owner);
  }

  protected List<Class<? extends Exception>> refusals() {
    return List.of(IllegalArgumentException.class);
  }

  protected boolean concurrent() {
    return true;
  }
}
