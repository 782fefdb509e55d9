import java.time.Duration;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.producer.Producer;

/**
 * Loads a server with the official gRPC SDK at its default settings, through Senders.
 * Arguments: ENDPOINT TOPIC BODY_BYTES SENDERS [GROUP [USER SECRET]]. With a group, a push consumer reads along.
 */
public class RocketMqGrpcLoad {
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
    Senders senders = new Senders();
    if (consumes)
      sdk.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(arguments[4])
          .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL)).setMessageListener(view -> {
            senders.consumed.increment();
            return ConsumeResult.SUCCESS;
          }).build();
    Producer producer = sdk.newProducerBuilder().setClientConfiguration(config).setTopics(topic).build();
    Message message = sdk.newMessageBuilder().setTopic(topic).setBody(new byte[Integer.parseInt(arguments[2])]).build();
    senders.run(topic, Integer.parseInt(arguments[3]), consumes, () -> producer.send(message) != null); // each send gets a new id
  }
}
