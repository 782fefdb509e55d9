import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** The line protocol that ../drivers.py describes. */
abstract class Driver {
  record Send(String kind, String topic, String tag, String messageGroup, String bodies) {}

  record Consume(String member, String group, String kind, String topic, boolean isSql, String expression) {
    boolean callListener(byte[] body) {
      return ask("listen", member, group, new String(body)).equals("success");
    }
  }

  private static final Map<String, CompletableFuture<String>> REQUESTS = new ConcurrentHashMap<>();
  private static final AtomicLong LAST_ID = new AtomicLong();
  private final Map<String, AutoCloseable> consumers = new ConcurrentHashMap<>();

  abstract void send(Send command) throws Exception;

  abstract AutoCloseable consume(Consume command) throws Exception;

  /** Blocks until the test has responded. */
  static String ask(String... words) {
    String id = Long.toString(LAST_ID.incrementAndGet());
    CompletableFuture<String> response = new CompletableFuture<>();
    REQUESTS.put(id, response);
    System.out.println(id + "\t" + String.join("\t", words));
    return response.join();
  }

  static void reportReceipt(String... words) {
    System.out.println("0\treceipt\t" + String.join("\t", words));
  }

  interface Step {
    void run() throws Exception;
  }

  /** Runs `step` in a thread until the result is closed. */
  static AutoCloseable repeat(Step step, AutoCloseable consumer) {
    AtomicBoolean isStopping = new AtomicBoolean();
    Thread thread = new Thread(() -> {
      while (!isStopping.get()) {
        try {
          step.run();
        } catch (Exception problem) {
          ask("problem", describe(problem));
        }
      }
    });
    thread.start();
    return () -> {
      isStopping.set(true);
      thread.join();
      consumer.close();
    };
  }

  static String describe(Throwable problem) {
    return problem.toString().replaceAll("\\s+", " ") + (problem.getCause() == null ? "" : "; " + describe(problem.getCause()));
  }

  private void execute(String[] words) {
    try {
      switch (words[1]) {
        case "send" -> send(new Send(words[2], words[3], words[4], words[5], words[6]));
        case "consume" -> consumers.put(words[2] + words[3],
            consume(new Consume(words[2], words[3], words[4], words[5], words[6].equals("sql"), words[7])));
        default -> consumers.remove(words[2] + words[3]).close();
      }
      System.out.println(words[0] + "\tdone");
    } catch (Exception problem) {
      System.out.println(words[0] + "\tfailed\t" + describe(problem));
    }
  }

  void serve() throws IOException {
    ExecutorService threads = Executors.newCachedThreadPool();
    System.out.println("0\tdone");
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split("\t");
      if (words[1].equals("response")) REQUESTS.remove(words[0]).complete(words[2]);
      else threads.execute(() -> execute(words));
    }
    Runtime.getRuntime().halt(0);
  }
}
