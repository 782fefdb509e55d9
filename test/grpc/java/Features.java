import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.message.*;
import org.apache.rocketmq.client.apis.producer.*;

/** The official Java SDK with its default settings. Arguments: features|failover|send ENDPOINT [USER PASSWORD]. */
public class Features {
  static final ClientServiceProvider SDK = ClientServiceProvider.loadService();
  static final Duration INVISIBLE = Duration.ofSeconds(30);
  static ClientConfiguration config;
  static Producer producer;

  static void expect(Object got, Object wanted) {
    if (!Objects.equals(got, wanted)) throw new AssertionError("got " + got + ", expected " + wanted);
  }

  static MessageBuilder message(String topic, String body) {
    return SDK.newMessageBuilder().setTopic(topic).setBody(body.getBytes(StandardCharsets.UTF_8));
  }

  static String body(MessageView view) { return StandardCharsets.UTF_8.decode(view.getBody()).toString(); }

  static SimpleConsumer simple(String topic, FilterExpression filter) throws Exception {
    return SDK.newSimpleConsumerBuilder().setClientConfiguration(config).setConsumerGroup(topic)
        .setAwaitDuration(Duration.ofSeconds(1)).setSubscriptionExpressions(new HashMap<>(Map.of(topic, filter))).build();
  }

  static PushConsumer push(String topic, MessageListener listener) throws Exception {
    return SDK.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(topic)
        .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL)).setMessageListener(listener).build();
  }

  static MessageView next(SimpleConsumer consumer) throws Exception {
    for (int i = 0; i < 30; i++)
      for (MessageView view : consumer.receive(1, INVISIBLE)) return view;
    throw new AssertionError("no message came");
  }

  /** Exactly these come, in this order. */
  static void expectBodies(String topic, FilterExpression filter, String... bodies) throws Exception {
    try (SimpleConsumer consumer = simple(topic, filter)) {
      for (String wanted : bodies) {
        MessageView view = next(consumer);
        expect(body(view), wanted);
        consumer.ack(view);
      }
      expect(consumer.receive(1, INVISIBLE), List.of());
    }
  }

  static void expectCalls(BlockingQueue<String> calls, String... wanted) throws Exception {
    for (String one : wanted) expect(calls.poll(30, TimeUnit.SECONDS), one);
  }

  static void simpleConsumer() throws Exception {
    SendReceipt sent = producer.send(message("simple", "one").setTag("paid").setKeys("k1", "k2").addProperty("region", "north").build());
    try (SimpleConsumer consumer = simple("simple", FilterExpression.SUB_ALL)) {
      MessageView view = next(consumer);
      expect(view.getMessageId(), sent.getMessageId());
      expect(view.getTag().get() + view.getKeys() + view.getProperties(), "paid[k1, k2]{region=north}");
      consumer.changeInvisibleDuration(view, Duration.ofMillis(100));
      view = next(consumer);
      expect(view.getDeliveryAttempt(), 2);
      consumer.ack(view);
    }
  }

  static void pushConsumer() throws Exception {
    BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    producer.send(message("push", "one").build());
    try (PushConsumer consumer = push("push", view -> {
      calls.add(body(view) + view.getDeliveryAttempt());
      return ConsumeResult.FAILURE;
    })) {
      expectCalls(calls, "one1", "one2");
    }
  }

  static void deadLetters() throws Exception {
    BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    producer.send(message("doomed", "one").build());
    try (PushConsumer consumer = push("doomed", view -> {
      calls.add(body(view));
      return ConsumeResult.FAILURE;
    }); SimpleConsumer dead = simple("dead", FilterExpression.SUB_ALL)) {
      expectCalls(calls, "one");
      dead.unsubscribe("dead");
      for (long end = System.nanoTime() + 30_000_000_000L; dead.getSubscriptionExpressions().isEmpty(); ) {
        try {
          dead.subscribe("%DLQ%doomed", FilterExpression.SUB_ALL);
        } catch (ClientException missing) { // the first dead letter creates the topic
          expect(calls.poll(200, TimeUnit.MILLISECONDS), null);
          if (System.nanoTime() > end) throw missing;
        }
      }
      expect(body(next(dead)), "one");
    }
  }

  /** The listener suspends its first message. */
  static void liteTopics() throws Exception {
    for (String body : List.of("a1", "b1", "a2")) producer.send(message("lite", body).setLiteTopic("room-" + body.charAt(0)).build());
    BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    Semaphore suspensions = new Semaphore(1);
    try (LitePushConsumer consumer = SDK.newLitePushConsumerBuilder().setClientConfiguration(config).setConsumerGroup("lite")
        .bindTopic("lite").setMessageListener(view -> {
          calls.add(body(view));
          return suspensions.tryAcquire() ? ConsumeResultSuspend.of(Duration.ofMillis(100)) : ConsumeResult.SUCCESS;
        }).build()) {
      consumer.subscribeLite("room-a");
      expectCalls(calls, "a1", "a1", "a2");
      consumer.subscribeLite("room-b");
      expectCalls(calls, "b1");
    }
    try (LiteSimpleConsumer consumer = SDK.newLiteSimpleConsumerBuilder().setClientConfiguration(config).setConsumerGroup("lite-simple")
        .bindTopic("lite").setAwaitDuration(Duration.ofSeconds(20)).build()) {
      consumer.subscribeLite("room-a", OffsetOption.ofTailN(1));
      expect(body(consumer.receive(1, INVISIBLE).get(0)), "a2");
    }
  }

  static void fifo() throws Exception {
    BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    for (String body : List.of("a", "b", "c")) producer.send(message("fifo", body).setMessageGroup("customer").build());
    try (PushConsumer consumer = push("fifo", view -> {
      calls.add(body(view));
      return body(view).equals("b") ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
    })) {
      expectCalls(calls, "a", "b", "b", "c");
    }
  }

  static void delay() throws Exception {
    // Far enough ahead for the first call on a busy machine.
    long due = System.currentTimeMillis() + 20_000;
    SendReceipt recalled = producer.send(message("delay", "recalled").setDeliveryTimestamp(due).build());
    producer.recallMessage("delay", recalled.getRecallHandle());
    producer.send(message("delay", "kept").setDeliveryTimestamp(due).build());
    expectBodies("delay", FilterExpression.SUB_ALL, "kept");
    expect(System.currentTimeMillis() >= due, true);
  }

  static void transaction() throws Exception {
    Transaction dropped = producer.beginTransaction(), kept = producer.beginTransaction();
    producer.send(message("transaction", "dropped").build(), dropped);
    dropped.rollback();
    producer.send(message("transaction", "kept").build(), kept);
    kept.commit();
    expectBodies("transaction", FilterExpression.SUB_ALL, "kept");
    producer.send(message("transaction", "orphan").build(), producer.beginTransaction());
    expectBodies("transaction", FilterExpression.SUB_ALL, "orphan");
  }

  static void priority() throws Exception {
    for (int level : new int[] {0, 3, 1}) producer.send(message("priority", "p" + level).setPriority(level).build());
    expectBodies("priority", FilterExpression.SUB_ALL, "p3", "p1", "p0");
  }

  static void filters() throws Exception {
    for (String topic : List.of("tags", "sql"))
      for (String price : List.of("5", "50")) producer.send(message(topic, price).setTag("t" + price).addProperty("price", price).build());
    expectBodies("tags", new FilterExpression("t5||other"), "5");
    expectBodies("sql", new FilterExpression("price > 10", FilterExpressionType.SQL92), "50");
  }

  static void largeBody() throws Exception {
    String body = "x".repeat(4 * 1024 * 1024);
    producer.send(message("large", body).build());
    try (SimpleConsumer consumer = simple("large", FilterExpression.SUB_ALL)) {
      expect(body(next(consumer)).equals(body), true);
    }
  }

  static void features() throws Exception {
    Map<String, Callable<Void>> all = new LinkedHashMap<>();
    all.put("simple consumer", () -> { simpleConsumer(); return null; });
    all.put("push consumer", () -> { pushConsumer(); return null; });
    all.put("dead letters", () -> { deadLetters(); return null; });
    all.put("lite topics", () -> { liteTopics(); return null; });
    all.put("FIFO", () -> { fifo(); return null; });
    all.put("delay and recall", () -> { delay(); return null; });
    all.put("transactions", () -> { transaction(); return null; });
    all.put("priority", () -> { priority(); return null; });
    all.put("filters", () -> { filters(); return null; });
    all.put("large body", () -> { largeBody(); return null; });
    ExecutorService threads = Executors.newCachedThreadPool();
    Map<String, Future<Void>> results = new LinkedHashMap<>();
    all.forEach((name, feature) -> results.put(name, threads.submit(feature)));
    for (var result : results.entrySet()) {
      try {
        result.getValue().get();
        System.out.println("ok " + result.getKey());
      } catch (ExecutionException failure) {
        System.out.println("FAILED " + result.getKey() + ": " + failure.getCause());
      }
    }
  }

  /** Sends and consumes. For each line of input it goes on for 500 messages, and reports on the time since the last line. */
  static void failover() throws Exception {
    Set<String> consumed = ConcurrentHashMap.newKeySet();
    push("orders", view -> {
      consumed.add(body(view));
      return ConsumeResult.SUCCESS;
    });
    Semaphore lines = new Semaphore(1);
    new Thread(() -> {
      for (Scanner input = new Scanner(System.in); input.hasNextLine(); input.nextLine()) lines.release();
      System.exit(0);
    }).start();
    for (int sent = 0; ; ) {
      long pause = 0, failed = 0, last = System.nanoTime();
      for (int left = -1; left != 0; left = left > 0 ? left - 1 : lines.tryAcquire() ? 500 : -1) {
        try {
          producer.send(message("orders", "m" + sent).build());
          sent++;
          pause = Math.max(pause, System.nanoTime() - last);
          last = System.nanoTime();
        } catch (ClientException failure) {
          failed++;
        }
        LockSupport.parkNanos(2_000_000); // the rate
      }
      for (long end = System.nanoTime() + 60_000_000_000L; consumed.size() < sent && System.nanoTime() < end; )
        LockSupport.parkNanos(10_000_000);
      System.out.printf("{\"sent\": %d, \"failed\": %d, \"consumed\": %d, \"pauseMs\": %d}%n",
          sent, failed, consumed.size(), pause / 1_000_000);
    }
  }

  public static void main(String[] arguments) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler((thread, why) -> { // the SDK's threads would keep the process alive
      why.printStackTrace();
      System.exit(1);
    });
    ClientConfigurationBuilder builder = ClientConfiguration.newBuilder().setEndpoints(arguments[1]);
    if (arguments.length > 2) builder.setCredentialProvider(new StaticSessionCredentialsProvider(arguments[2], arguments[3]));
    config = builder.build();
    producer = SDK.newProducerBuilder().setClientConfiguration(config).setTransactionChecker(view -> TransactionResolution.COMMIT).build();
    if (arguments[0].equals("failover")) failover();
    if (arguments[0].equals("features")) {
      features();
    } else {
      producer.send(message("orders", "one").build());
      System.out.println("ok send");
    }
    producer.close();
    System.exit(0);
  }
}
