import java.io.File;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.producer.Producer;

/**
 * Loads a server with the official gRPC SDK at its default settings, and prints its totals each second.
 * Arguments: ENDPOINT TOPIC BODY_BYTES SENDERS [GROUP [USER SECRET]]. With a group, a push consumer reads along.
 * Senders wait while the file TOPIC.paused exists. -Drate=N limits them to N messages per second in all.
 */
public class RocketMqGrpcLoad {
  /** Senders wait while the consumer is this far behind, so that both sides consume all that they send. */
  static final long BACKLOG_MAX = 20_000;
  static volatile boolean isPaused;

  public static void main(String[] arguments) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler((thread, why) -> { // the SDK's threads would keep the process alive
      why.printStackTrace();
      System.exit(1);
    });
    ClientServiceProvider sdk = ClientServiceProvider.loadService();
    var builder = ClientConfiguration.newBuilder().setEndpoints(arguments[0]);
    if (arguments.length > 5) // a cold proxy needs more than the default 3 s for its first requests
      builder.setCredentialProvider(new StaticSessionCredentialsProvider(arguments[5], arguments[6]))
          .setRequestTimeout(Duration.ofSeconds(30));
    ClientConfiguration config = builder.build();
    String topic = arguments[1];
    boolean consumes = arguments.length > 4;
    LongAdder sent = new LongAdder(), failed = new LongAdder(), consumed = new LongAdder();
    if (consumes)
      sdk.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(arguments[4])
          .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL)).setMessageListener(view -> {
            consumed.increment();
            return ConsumeResult.SUCCESS;
          }).build();
    Producer producer = sdk.newProducerBuilder().setClientConfiguration(config).setTopics(topic).build();
    Message message = sdk.newMessageBuilder().setTopic(topic).setBody(new byte[Integer.parseInt(arguments[2])]).build();
    long period = Long.parseLong(arguments[3]) * 1_000_000_000 / Long.getLong("rate", Long.MAX_VALUE);
    for (int i = 0; i < Integer.parseInt(arguments[3]); i++)
      new Thread(() -> {
        for (long due = System.nanoTime();; due = Math.max(due + period, System.nanoTime() - 100_000_000)) {
          try {
            if (period > 0) LockSupport.parkNanos(due - System.nanoTime());
            while (isPaused) Thread.sleep(500);
            while (consumes && sent.sum() - consumed.sum() > BACKLOG_MAX) Thread.sleep(20);
            producer.send(message); // each send gets an id of its own
            sent.increment();
          } catch (ClientException | InterruptedException problem) {
            failed.increment();
          }
        }
      }).start();
    while (true) {
      isPaused = new File(topic + ".paused").exists();
      System.out.printf("totals sent=%d consumed=%d failed=%d%n", sent.sum(), consumed.sum(), failed.sum());
      Thread.sleep(1_000);
    }
  }
}
