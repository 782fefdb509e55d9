import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.message.*;
import org.apache.rocketmq.client.apis.producer.*;

/**
 * Keeps a backlog of FIFO messages for two push consumers. Arguments: failover ENDPOINT USER PASSWORD.
 * Each line of input is a command, after which it prints its counters: progress, check, hold or finish.
 */
public class Ordered {
  static final ClientServiceProvider SDK = ClientServiceProvider.loadService();
  static final int GROUPS = 16, BACKLOG = 800;
  /** Message n belongs to the message group n % GROUPS. */
  static final Set<Integer> finished = ConcurrentHashMap.newKeySet();
  static final AtomicInteger sent = new AtomicInteger(), failed = new AtomicInteger(), overtaken = new AtomicInteger(),
      repeated = new AtomicInteger(), held = new AtomicInteger();
  static final Set<MessageId> checked = ConcurrentHashMap.newKeySet();
  static volatile boolean isFinishing;

  static void pause(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
  }

  static boolean within(int seconds, BooleanSupplier condition) {
    for (int i = 0; i < seconds * 10 && !condition.getAsBoolean(); i++) pause(100);
    return condition.getAsBoolean();
  }

  static MessageBuilder message(String topic, Object body) {
    return SDK.newMessageBuilder().setTopic(topic).setBody(body.toString().getBytes(StandardCharsets.UTF_8));
  }

  static ConsumeResult consume(MessageView view) {
    String body = StandardCharsets.UTF_8.decode(view.getBody()).toString();
    if (body.equals("hold")) { // longer than the invisible time of 30 s
      if (held.incrementAndGet() == 1) pause(40_000);
      return ConsumeResult.SUCCESS;
    }
    int number = Integer.parseInt(body);
    if (number >= GROUPS && !finished.contains(number - GROUPS)) overtaken.incrementAndGet();
    if (!isFinishing) pause(500);
    if (!finished.add(number)) repeated.incrementAndGet();
    return ConsumeResult.SUCCESS;
  }

  static void produce(Producer producer) {
    while (!isFinishing) {
      if (sent.get() - finished.size() >= BACKLOG) {
        pause(10);
        continue;
      }
      try {
        producer.send(message("orders", sent).setMessageGroup("customer" + sent.get() % GROUPS).build());
        sent.incrementAndGet();
      } catch (ClientException | RuntimeException why) {
        System.err.println("a send has failed: " + why);
        failed.incrementAndGet();
        pause(100);
      }
    }
  }

  static boolean run(String command, Producer producer, Thread sender) throws Exception {
    switch (command) {
      case "progress":
        int goal = sent.get() + 100;
        return within(90, () -> sent.get() >= goal);
      case "check":
        MessageId id = producer.send(message("payments", "x").build(), producer.beginTransaction()).getMessageId();
        return within(30, () -> checked.contains(id));
      case "hold":
        producer.send(message("orders", "hold").setMessageGroup("slow").build());
        return within(60, () -> held.get() > 0) && !within(42, () -> held.get() > 1);
      case "finish":
        isFinishing = true;
        sender.join();
        return within(120, () -> IntStream.range(0, sent.get()).allMatch(finished::contains));
      default:
        throw new IllegalArgumentException(command);
    }
  }

  static void report(boolean isDone) {
    System.out.printf("{\"sent\": %s, \"failed\": %s, \"consumed\": %s, \"overtaken\": %s, \"repeated\": %s, \"done\": %s}%n",
        sent, failed, finished.size(), overtaken, repeated, isDone);
  }

  public static void main(String[] args) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler((thread, why) -> {
      why.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    ClientConfiguration config = ClientConfiguration.newBuilder().setEndpoints(args[1])
        .setCredentialProvider(new StaticSessionCredentialsProvider(args[2], args[3])).build();
    Producer producer = SDK.newProducerBuilder().setClientConfiguration(config).setTopics("orders", "payments")
        .setTransactionChecker(view -> {
          checked.add(view.getMessageId());
          return TransactionResolution.COMMIT;
        }).build();
    Thread sender = new Thread(() -> produce(producer));
    sender.start();
    boolean hasBacklog = within(90, () -> sent.get() == BACKLOG);
    for (int i = 0; i < 2; i++)
      SDK.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup("billing").setEnableFifoConsumeAccelerator(true)
          .setSubscriptionExpressions(Map.of("orders", FilterExpression.SUB_ALL)).setMessageListener(Ordered::consume).build();
    report(hasBacklog);
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) report(run(input.nextLine(), producer, sender));
    Runtime.getRuntime().halt(0);
  }
}
