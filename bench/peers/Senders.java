import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * Synchronous senders. Each second it prints the totals, and the send latencies of that second in microseconds.
 * Senders wait while the file TOPIC.paused exists. -Drate=N limits them to N messages per second in all.
 * The file TOPIC.load, with the words "SENDERS RATE", lowers their number or sets another rate; 0 is no limit.
 */
final class Senders {
  /** Senders wait while the consumer is this far behind, so that both sides consume all that they send. */
  private static final long BACKLOG_MAX = 20_000;
  private static final int STEP_MICROS = 10;

  private record Load(int senders, long rate) {}

  final LongAdder sent = new LongAdder();
  final LongAdder failed = new LongAdder();
  final LongAdder consumed = new LongAdder();
  private final AtomicLongArray latencies = new AtomicLongArray(20_000); // the last step has all slower sends
  private volatile Load load = new Load(0, 0);

  /** Never returns. A send returns whether it succeeded. */
  void run(String topic, int count, boolean hasConsumer, Callable<Boolean> send) throws IOException, InterruptedException {
    for (int i = 0; i < count; i++) {
      int number = i;
      new Thread(() -> keepSending(number, hasConsumer, send)).start();
    }
    Path file = Path.of(topic + ".load");
    while (true) {
      String[] words = Files.exists(file) ? Files.readString(file).strip().split(" ") : new String[0];
      if (Files.exists(Path.of(topic + ".paused"))) load = new Load(0, 0);
      else if (words.length == 2) load = new Load(Integer.parseInt(words[0]), Long.parseLong(words[1]));
      else load = new Load(count, Long.getLong("rate", 0));
      report();
      Thread.sleep(1_000);
    }
  }

  /** At a fixed rate, the senders take turns. One that is over 100 ms late does not catch up. */
  private void keepSending(int number, boolean hasConsumer, Callable<Boolean> send) {
    for (long due = 0;;) {
      try {
        Load now = load;
        if (number >= now.senders() || hasConsumer && sent.sum() - consumed.sum() > BACKLOG_MAX) {
          Thread.sleep(number >= now.senders() ? 200 : 20);
          continue;
        }
        if (now.rate() > 0) {
          long gap = 1_000_000_000 / now.rate();
          long period = gap * now.senders();
          due = (Math.max(due, System.nanoTime() - 100_000_000) - number * gap) / period * period + period + number * gap;
          LockSupport.parkNanos(due - System.nanoTime());
        }
        long begin = System.nanoTime();
        (send.call() ? sent : failed).increment();
        latencies.incrementAndGet((int) Math.min((System.nanoTime() - begin) / 1_000 / STEP_MICROS, latencies.length() - 1));
      } catch (Exception problem) {
        failed.increment();
      }
    }
  }

  private void report() {
    long[] counts = new long[latencies.length()];
    long all = 0;
    for (int i = 0; i < counts.length; i++) {
      all += latencies.getAndSet(i, 0);
      counts[i] = all;
    }
    System.out.printf("totals sent=%d consumed=%d failed=%d p50=%d p99=%d%n", sent.sum(), consumed.sum(), failed.sum(),
        percentile(counts, 0.5), percentile(counts, 0.99));
  }

  private static int percentile(long[] cumulative, double share) {
    int step = 0;
    while (cumulative[step] < share * cumulative[cumulative.length - 1]) step++;
    return step * STEP_MICROS;
  }
}
