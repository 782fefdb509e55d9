import java.util.*;
import java.util.concurrent.*;

/** Sends numbered messages as standard input says, and reports which group has consumed them. */
class Tally {
  interface Sender {
    void send(String topic, String key, byte[] body) throws Exception;
  }

  /** Message n has the key n % KEYS. */
  static final int KEYS = 200;
  final String topic, parent, lane;
  final Set<Integer> ofParent = ConcurrentHashMap.newKeySet(), ofLane = ConcurrentHashMap.newKeySet(),
      early = ConcurrentHashMap.newKeySet();
  volatile boolean isBroken;
  int sent;

  Tally(String kind) {
    topic = parent = kind;
    lane = kind + "_canary";
  }

  boolean isDone(int number) {
    return ofParent.contains(number) || ofLane.contains(number);
  }

  boolean accepts(String group) {
    return group.equals(parent) || !isBroken;
  }

  boolean consume(String group, String body) {
    if (!accepts(group)) return false;
    int number = Integer.parseInt(body);
    if (number >= KEYS && !isDone(number - KEYS)) early.add(number);
    (group.equals(parent) ? ofParent : ofLane).add(number);
    return true;
  }

  long missing() {
    return java.util.stream.IntStream.range(0, sent).filter(number -> !isDone(number)).count();
  }

  /** Each command sends one message per key. After `break` the lane fails; all others wait for the messages. */
  void serve(Sender sender) throws Exception {
    System.out.println("{\"sent\": 0}");
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      boolean breaks = input.nextLine().equals("break");
      isBroken |= breaks;
      int first = sent;
      for (; sent < first + KEYS; sent++) sender.send(topic, "customer" + sent % KEYS, Integer.toString(sent).getBytes());
      for (int i = 0; i < (breaks ? 20 : 2000) && missing() > 0; i++) Thread.sleep(100);
      System.out.printf("{\"sent\": %d, \"missing\": %d, \"inLane\": %d, \"onBothSides\": %d, \"overtaken\": %d}%n", sent, missing(),
          ofLane.stream().filter(number -> number >= first).count(), ofLane.stream().filter(ofParent::contains).count(), early.size());
    }
    Runtime.getRuntime().halt(0);
  }
}
