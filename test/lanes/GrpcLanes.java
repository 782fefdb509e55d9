import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;

/** Arguments: KIND failover ENDPOINT. */
public class GrpcLanes {
  public static void main(String[] args) throws Exception {
    var tally = new Tally(args[0]);
    var sdk = ClientServiceProvider.loadService();
    var config = ClientConfiguration.newBuilder().setEndpoints(args[2]).build();
    for (String group : List.of(tally.parent, tally.lane))
      sdk.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(group).setEnableFifoConsumeAccelerator(true)
          .setSubscriptionExpressions(Map.of(tally.topic, FilterExpression.SUB_ALL))
          .setMessageListener(view -> tally.consume(group, StandardCharsets.UTF_8.decode(view.getBody()).toString())
              ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE).build();
    var producer = sdk.newProducerBuilder().setClientConfiguration(config).setTopics(tally.topic).build();
    tally.serve((topic, key, body) -> {
      var message = sdk.newMessageBuilder().setTopic(topic).setBody(body);
      producer.send((topic.endsWith("fifo") ? message.setMessageGroup(key) : message.setKeys(key)).build());
    });
  }
}
