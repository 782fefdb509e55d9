import java.lang.management.ManagementFactory;

/** The longest time for which a producer gets no acknowledgement. It is printed when the program is stopped. */
final class Pauses {
  private final long startedMs = ManagementFactory.getRuntimeMXBean().getUptime();
  private long last;
  private long longest;

  Pauses() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::print));
  }

  synchronized void acknowledged() {
    long now = System.nanoTime();
    longest = last == 0 ? 0 : Math.max(longest, now - last);
    last = now;
  }

  private synchronized void print() {
    if (last != 0) {
      acknowledged();
      System.out.println("{\"startedMs\": " + startedMs + ", \"pauseMs\": " + longest / 1_000_000 + "}");
    }
  }
}
