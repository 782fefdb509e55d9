import java.nio.charset.StandardCharsets;

/** What both clients do: they send numbered messages in order, and print each acknowledgement and delivery with its time. */
final class Traffic {
  /** Message n belongs to the FIFO group n % GROUPS. */
  static final int GROUPS = 16;
  static final long PAUSE_MS = Long.getLong("pause", 25);

  interface Sender {
    /** Returns only after SEND_OK. */
    void send(byte[] body, int group) throws Exception;
  }

  private Traffic() { }

  static synchronized void record(String event, String number) { System.out.println(event + " " + number + " " + System.nanoTime()); }

  static void delivered(byte[] body) { record("delivered", new String(body, StandardCharsets.UTF_8)); }

  /** Repeats each message until it is acknowledged, and stops at the first line of input. */
  static void send(Sender sender) throws Exception {
    for (int number = 0; System.in.available() == 0; Thread.sleep(PAUSE_MS)) {
      try {
        sender.send(Integer.toString(number).getBytes(StandardCharsets.UTF_8), number % GROUPS);
        record("acknowledged", Integer.toString(number++));
      } catch (Exception why) {
        record("failed", Integer.toString(number));
        System.err.println(java.time.Instant.now() + " message " + number + ": " + why);
      }
    }
    record("stopped", "0");
    Thread.sleep(Long.MAX_VALUE);
  }
}
