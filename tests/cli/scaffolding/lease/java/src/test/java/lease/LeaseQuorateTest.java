package lease;

import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import quorate.LeaseSpec;

@LeaseSpec.Options(concurrent = true, clock = true)
class LeaseQuorateTest extends LeaseSpec {
  private ScheduledExecutorService scheduler;
  private Lease lease;

  protected void start() throws Exception {
    scheduler = timers().scheduler();
    lease = new Lease(folder("data"), timers().clock(), scheduler);
  }

  protected void acquire(String c) throws Exception {
    require(lease.acquire(c));
  }

  protected void release(String c) throws Exception {
    require(lease.release(c));
  }

  protected void restart() throws Exception {
    scheduler.shutdownNow();
    start();
  }

  protected Map<String, ?> project() {
    String value = lease.value;
    return Map.of("holder", value.replace(Lease.LAPSED, ""), "lapsed", value.equals(Lease.LAPSED));
  }
}
