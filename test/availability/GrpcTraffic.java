import java.util.Map;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.producer.Producer;

/** Apache's gRPC SDK with its default settings. Arguments: ADDRESS USER PASSWORD NAME, of the topic and the group. */
public class GrpcTraffic {
  static ConsumeResult consume(org.apache.rocketmq.client.apis.message.MessageView view) {
    byte[] body = new byte[view.getBody().remaining()];
    view.getBody().get(body);
    Traffic.delivered(body);
    return ConsumeResult.SUCCESS;
  }

  public static void main(String[] args) throws Exception {
    ClientServiceProvider sdk = ClientServiceProvider.loadService();
    ClientConfiguration config = ClientConfiguration.newBuilder().setEndpoints(args[0])
        .setCredentialProvider(new StaticSessionCredentialsProvider(args[1], args[2])).build();
    String name = args[3];
    Producer producer = sdk.newProducerBuilder().setClientConfiguration(config).setTopics(name).build();
    sdk.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(name)
        .setSubscriptionExpressions(Map.of(name, FilterExpression.SUB_ALL)).setMessageListener(GrpcTraffic::consume).build();
    Traffic.send((body, group) -> producer.send(sdk.newMessageBuilder().setTopic(name).setMessageGroup("g" + group).setBody(body).build()));
  }
}
