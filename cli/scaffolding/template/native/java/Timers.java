package quorate;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A clock and schedulers to give to the code. Their time passes only when Quorate lets it. */
public final class Timers {
  private static final Instant START = Instant.parse("2000-01-01T00:00:00Z");

  private final AtomicLong now = new AtomicLong(); // in nanoseconds
  private final AtomicLong numbers = new AtomicLong();
  private final ConcurrentSkipListSet<Task<?>> pending = new ConcurrentSkipListSet<>();
  private final Set<Scheduler> busy = ConcurrentHashMap.newKeySet();
  private final Object turn = new Object();

  Timers() {}

  /** Returns the clock. */
  public Clock clock() {
    return new TestClock(ZoneOffset.UTC);
  }

  /** Returns a new scheduler, which runs one task at a time. In a crash, call its shutdownNow. */
  public ScheduledExecutorService scheduler() {
    return new Scheduler();
  }

  /** Lets time pass, and runs the tasks that become due. The times of two steps add up. */
  public void advance(Duration time) {
    synchronized (turn) {
      pass(time);
    }
  }

  private void pass(Duration time) {
    long end = now.get() + time.toNanos();
    do {
      while (runNext(end)) {
        continue;
      }
      Thread.yield();
    } while (busy.stream().anyMatch(scheduler -> scheduler.thread != Thread.currentThread()));
    now.accumulateAndGet(end, Math::max);
  }

  /** Runs the next task if it is due within a millisecond, or however far if the clock may leap. */
  void tick(boolean mayLeap) {
    long end = now.get() + TimeUnit.MILLISECONDS.toNanos(1);
    if (!runNext(mayLeap ? Long.MAX_VALUE / 4 : end)) {
      now.accumulateAndGet(end, Math::max);
    }
  }

  private boolean runNext(long end) {
    Task<?> task;
    synchronized (this) {
      task = pending.stream().filter(x -> !busy.contains(x.scheduler)).findFirst().orElse(null);
      if (task == null || task.due > end) {
        return false;
      }
      pending.remove(task);
      task.scheduler.thread = Thread.currentThread();
      busy.add(task.scheduler);
      now.accumulateAndGet(task.due, Math::max);
    }
    try {
      task.run();
    } finally {
      busy.remove(task.scheduler);
    }
    return true;
  }

  private final class TestClock extends Clock {
    private final ZoneId zone;

    TestClock(ZoneId zone) {
      this.zone = zone;
    }

    @Override
    public ZoneId getZone() {
      return zone;
    }

    @Override
    public Clock withZone(ZoneId other) {
      return new TestClock(other);
    }

    @Override
    public Instant instant() {
      return START.plusNanos(now.get());
    }
  }

  /** A task that repeats has a period. As in the JDK, an exception ends it silently. */
  private final class Task<V> extends FutureTask<V> implements ScheduledFuture<V> {
    private final Scheduler scheduler;
    private final long period;
    private final long number = numbers.incrementAndGet();
    private volatile long due;

    Task(Scheduler scheduler, Callable<V> work, long delay, long period) {
      super(work);
      this.scheduler = scheduler;
      this.period = period;
      this.due = now.get() + Math.min(Math.max(delay, 0), Long.MAX_VALUE / 2);
    }

    @Override
    public void run() {
      if (period == 0) {
        super.run();
      } else if (runAndReset() && !scheduler.isShutdown) {
        due += period;
        pending.add(this);
      }
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(due - now.get(), TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      if (other instanceof Task<?> task) {
        return due == task.due ? Long.compare(number, task.number) : Long.compare(due, task.due);
      }
      return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
  }

  private final class Scheduler extends AbstractExecutorService
      implements ScheduledExecutorService {
    private volatile boolean isShutdown;
    private volatile Thread thread; // of its latest task

    private <V> Task<V> add(Callable<V> work, long delay, long period, TimeUnit unit) {
      if (isShutdown) {
        throw new RejectedExecutionException("the scheduler is shut down");
      }
      var task = new Task<>(this, work, unit.toNanos(delay), unit.toNanos(period));
      pending.add(task);
      return task;
    }

    @Override
    public void execute(Runnable work) {
      schedule(work, 0, TimeUnit.SECONDS);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable work, long delay, TimeUnit unit) {
      return add(Executors.callable(work), delay, 0, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> work, long delay, TimeUnit unit) {
      return add(work, delay, 0, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(
        Runnable work, long delay, long period, TimeUnit unit) {
      if (period <= 0) {
        throw new IllegalArgumentException("the period must be positive");
      }
      return add(Executors.callable(work), delay, period, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(
        Runnable work, long delay, long period, TimeUnit unit) {
      return scheduleAtFixedRate(work, delay, period, unit);
    }

    @Override
    public void shutdown() {
      isShutdown = true;
      pending.removeIf(task -> task.scheduler == this && task.period > 0 && task.cancel(false));
    }

    @Override
    public List<Runnable> shutdownNow() {
      isShutdown = true;
      var own = pending.stream().filter(task -> task.scheduler == this).toList();
      own.forEach(pending::remove);
      return List.copyOf(own);
    }

    @Override
    public boolean isShutdown() {
      return isShutdown;
    }

    @Override
    public boolean isTerminated() {
      boolean hasTasks = pending.stream().anyMatch(x -> x.scheduler == this && !x.isDone());
      return isShutdown && !hasTasks && !busy.contains(this);
    }

    @Override
    public boolean awaitTermination(long time, TimeUnit unit) {
      long end = now.get() + Math.min(unit.toNanos(time), Long.MAX_VALUE / 2);
      while (!isTerminated() && runNext(end)) {
        continue;
      }
      return isTerminated();
    }
  }
}
