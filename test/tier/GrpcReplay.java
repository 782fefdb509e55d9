import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** Receives and acknowledges until it has seen the first messages of TierLoad. Arguments: ENDPOINT TOPIC GROUP COUNT. */
public class GrpcReplay {
  public static void main(String[] args) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler((thread, why) -> {
      why.printStackTrace();
      System.exit(1);
    });
    var missing = new HashSet<String>();
    for (int i = 0; i < Integer.parseInt(args[3]); i++) missing.add("key-" + i);
    var consumer = ClientServiceProvider.loadService().newSimpleConsumerBuilder()
        .setClientConfiguration(ClientConfiguration.newBuilder().setEndpoints(args[0]).build()).setConsumerGroup(args[2])
        .setSubscriptionExpressions(Map.of(args[1], FilterExpression.SUB_ALL)).setAwaitDuration(Duration.ofSeconds(10)).build();
    for (long end = System.nanoTime() + Duration.ofMinutes(2).toNanos(); !missing.isEmpty() && System.nanoTime() < end; )
      for (var message : consumer.receive(32, Duration.ofMinutes(1))) {
        missing.removeAll(message.getKeys());
        consumer.ack(message);
      }
    System.out.println("{\"missing\": " + missing.size() + "}");
    System.exit(0);
  }
}
