import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** One job of bench/operations, apart from the SDK. operations_clients.py describes the lines of a driver. */
public abstract class Operations {
  static final int BATCH_SIZE = 32;
  static final int PATIENCE_MS = 60_000;

  interface Step {
    void run() throws Exception;
  }

  interface Send {
    void run(long number) throws Exception;
  }

  /** With a period, its value ends with the number of the message modulo that period. */
  record Property(String name, String text, long period) {}

  final String address;
  final String call;
  final String topic;
  final String group;
  final int width;
  final byte[] body;
  final List<AutoCloseable> clients = new ArrayList<>();
  private final Map<String, String> fields = new HashMap<>();
  private final List<Property> properties = new ArrayList<>();
  private final long count;
  private final String listener;
  private final Semaphore window;
  private final AtomicLong begun = new AtomicLong();
  private final AtomicLong finished = new AtomicLong();
  private volatile boolean isStopped;

  Operations(String line) {
    for (String field : line.split("\t")) {
      String[] pair = field.split("=", 2);
      String[] value = pair[1].split("#");
      if (!field.startsWith("+")) fields.put(pair[0], pair[1]);
      else properties.add(new Property(pair[0].substring(1), value[0], value.length > 1 ? Long.parseLong(value[1]) : 0));
    }
    address = field("address");
    call = field("call");
    topic = field("topic");
    group = field("group");
    listener = field("listener");
    count = Long.parseLong(field("count"));
    width = Integer.parseInt(field("width"));
    window = new Semaphore(width);
    StringBuilder text = new StringBuilder(field("mark"));
    Random random = new Random(0);
    for (int size = Integer.parseInt(field("size")); text.length() < size;) text.append(Character.forDigit(random.nextInt(16), 16));
    body = text.toString().getBytes();
  }

  /** Starts the producer, and returns one of its calls. An asynchronous one ends with `complete`. */
  abstract Send startProducer() throws Exception;

  /** Returns what starts the consumer. */
  abstract Step prepareConsumer() throws Exception;

  final String field(String name) {
    return fields.get(name);
  }

  final void forEachProperty(long number, BiConsumer<String, String> set) {
    for (Property one : properties) set.accept(one.name(), one.period() == 0 ? one.text() : one.text() + number % one.period());
  }

  final void fail(Object reason) {
    if (!isStopped) System.out.println("failed " + reason);
    isStopped = true;
  }

  final void finish(int messages) {
    long before = finished.getAndAdd(messages);
    if (before < count && before + messages >= count) System.out.println("done " + (before + messages));
  }

  final void complete(Object problem) {
    if (problem != null) fail(problem);
    finish(1);
    window.release();
  }

  /** Returns whether the listener succeeds. */
  final boolean listen(ByteBuffer received, int earlierDeliveries) {
    if (received.remaining() != body.length || received.get(received.position()) != body[0]) fail("it got a message that it should not");
    if (listener.equals("fails-once") && earlierDeliveries == 0) return false;
    finish(1);
    return !listener.equals("fails");
  }

  private void startThreads(int threads, Step work) {
    for (int i = 0; i < threads; i++) {
      Thread.ofPlatform().daemon().start(() -> {
        try {
          work.run();
        } catch (Exception problem) {
          fail(problem);
        }
      });
    }
  }

  final void repeatInThreads(int threads, Step step) {
    startThreads(threads, () -> {
      while (!isStopped) step.run();
    });
  }

  private Step prepareSenders() throws Exception {
    Send send = startProducer();
    boolean isAsync = call.equals("async");
    int messages = call.equals("batch") ? BATCH_SIZE : 1;
    return () -> startThreads(isAsync ? 1 : width, () -> {
      for (long number = begun.getAndAdd(messages); number < count; number = begun.getAndAdd(messages)) {
        if (isAsync) window.acquire();
        send.run(number);
        if (!isAsync) finish(messages);
      }
    });
  }

  private void run(BufferedReader input) throws Exception {
    Step start = field("role").equals("producer") ? prepareSenders() : prepareConsumer();
    System.out.println("ready");
    input.readLine();
    start.run();
    input.readLine();
    isStopped = true;
    startThreads(1, () -> { // a gRPC consumer waits for its long polls
      for (AutoCloseable client : clients) client.close();
    });
    System.out.println("stopped");
  }

  static void serve(Function<String, Operations> makeJob) {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    try {
      for (String line = input.readLine(); line != null; line = input.readLine()) makeJob.apply(line).run(input);
    } catch (Exception problem) {
      System.out.println("failed " + problem);
    }
    Runtime.getRuntime().halt(0);
  }
}
