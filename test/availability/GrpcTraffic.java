import java.util.Map;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.producer.*;

/** Apache's gRPC SDK with its default settings. Arguments: ADDRESS USER PASSWORD NAME, of the topic and the group. */
public class GrpcTraffic {
  static ConsumeResult consume(org.apache.rocketmq.client.apis.message.MessageView view) {
    byte[] body = new byte[view.getBody().remaining()];
    view.getBody().get(body);
    Traffic.delivered(body);
    return ConsumeResult.SUCCESS;
  }

  /** The end of the name chooses the type of the messages. */
  static void send(Producer producer, String name, MessageBuilder message, int group) throws ClientException {
    if (name.endsWith("-timers")) {
      producer.send(message.setDeliveryTimestamp(System.currentTimeMillis() + 1_000L * (1 + group)).build());
    } else if (name.endsWith("-transactions")) {
      Transaction transaction = producer.beginTransaction();
      producer.send(message.build(), transaction);
      transaction.commit();
    } else {
      producer.send(message.setMessageGroup("g" + group).build());
    }
  }

  public static void main(String[] args) throws Exception {
    ClientServiceProvider sdk = ClientServiceProvider.loadService();
    ClientConfiguration config = ClientConfiguration.newBuilder().setEndpoints(args[0])
        .setCredentialProvider(new StaticSessionCredentialsProvider(args[1], args[2])).build();
    String name = args[3];
    Producer producer = sdk.newProducerBuilder().setClientConfiguration(config).setTopics(name)
        .setTransactionChecker(view -> TransactionResolution.COMMIT).build();
    sdk.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(name)
        .setSubscriptionExpressions(Map.of(name, FilterExpression.SUB_ALL)).setMessageListener(GrpcTraffic::consume).build();
    Traffic.send((body, group) -> send(producer, name, sdk.newMessageBuilder().setTopic(name).setBody(body), group));
  }
}
