import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.message.*;
import org.apache.rocketmq.client.apis.producer.*;

/** The driver of bench/operations for Apache's gRPC SDK. */
public class GrpcOperations extends Operations {
  private static final ClientServiceProvider SDK = ClientServiceProvider.loadService();
  private static final Duration PATIENCE = Duration.ofMillis(PATIENCE_MS);
  private static final int LITE_TOPICS_MAX = 1024;

  private final ClientConfiguration config;

  GrpcOperations(String line) {
    super(line);
    config = ClientConfiguration.newBuilder().setEndpoints(address).enableSsl(false).setRequestTimeout(PATIENCE).build();
  }

  private Message message(long number) {
    MessageBuilder builder = SDK.newMessageBuilder().setTopic(topic).setBody(body);
    forEachProperty(number, (name, value) -> {
      switch (name) {
        case "TAGS" -> builder.setTag(value);
        case "KEYS" -> builder.setKeys(value);
        case "__SHARDINGKEY" -> builder.setMessageGroup(value);
        case "__LITE_TOPIC" -> builder.setLiteTopic(value);
        case "_SYS_MSG_PRIORITY_" -> builder.setPriority(Integer.parseInt(value));
        case "TIMER_DELAY_SEC" -> builder.setDeliveryTimestamp(System.currentTimeMillis() + 1_000 * Long.parseLong(value));
        default -> builder.addProperty(name, value);
      }
    });
    return builder.build();
  }

  @Override
  Send startProducer() throws Exception {
    boolean commits = !call.equals("rollback");
    Producer producer = SDK.newProducerBuilder().setClientConfiguration(config).setTopics(topic)
        .setTransactionChecker(view -> commits ? TransactionResolution.COMMIT : TransactionResolution.ROLLBACK).build();
    clients.add(producer);
    return switch (call) {
      case "send" -> number -> producer.send(message(number));
      case "async" -> number -> producer.sendAsync(message(number)).whenComplete((receipt, problem) -> complete(problem));
      case "recall" -> number -> producer.recallMessage(topic, producer.send(message(number)).getRecallHandle());
      case "transaction", "rollback" -> number -> {
        Transaction transaction = producer.beginTransaction();
        producer.send(message(number), transaction);
        if (commits) transaction.commit();
        else transaction.rollback();
      };
      default -> throw new IllegalArgumentException(call);
    };
  }

  private ConsumeResult listen(MessageView view) {
    return listen(view.getBody(), view.getDeliveryAttempt() - 1) ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE;
  }

  @Override
  Step prepareConsumer() {
    var type = field("language").equals("sql") ? FilterExpressionType.SQL92 : FilterExpressionType.TAG;
    var subscriptions = Map.of(topic, new FilterExpression(field("filter"), type));
    return switch (call) {
      case "simple" -> () -> startSimple(subscriptions);
      case "lite" -> this::startLite;
      default -> () -> clients.add(SDK.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(group)
          .setSubscriptionExpressions(subscriptions).setConsumptionThreadCount(width).setMessageListener(this::listen).build());
    };
  }

  private void startSimple(Map<String, FilterExpression> subscriptions) throws ClientException {
    SimpleConsumer consumer = SDK.newSimpleConsumerBuilder().setClientConfiguration(config).setConsumerGroup(group)
        .setSubscriptionExpressions(subscriptions).setAwaitDuration(Duration.ofSeconds(5)).build();
    clients.add(consumer);
    repeatInThreads(width, () -> {
      for (MessageView view : consumer.receive(BATCH_SIZE, PATIENCE)) {
        consumer.ack(view);
        listen(view);
      }
    });
  }

  private void startLite() throws ClientException {
    LitePushConsumer consumer = SDK.newLitePushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(group).bindTopic(topic)
        .setConsumptionThreadCount(width).setMessageListener(this::listen).build();
    clients.add(consumer);
    Set<String> liteTopics = new HashSet<>();
    for (int number = 0; number < LITE_TOPICS_MAX; number++) {
      forEachProperty(number, (name, value) -> {
        if (name.equals("__LITE_TOPIC")) liteTopics.add(value);
      });
    }
    for (String one : liteTopics) consumer.subscribeLite(one);
  }

  public static void main(String[] arguments) {
    serve(GrpcOperations::new);
  }
}
