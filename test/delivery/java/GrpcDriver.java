import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.message.*;
import org.apache.rocketmq.client.apis.producer.*;

/** Apache's gRPC SDK with its default settings. Arguments: ADDRESS USER PASSWORD TOPIC... */
public class GrpcDriver extends Driver {
  private final ClientServiceProvider sdk = ClientServiceProvider.loadService();
  private final ClientConfiguration config;
  private final Producer producer;

  GrpcDriver(String[] arguments) throws ClientException {
    config = ClientConfiguration.newBuilder().setEndpoints(arguments[0])
        .setCredentialProvider(new StaticSessionCredentialsProvider(arguments[1], arguments[2])).build();
    producer = sdk.newProducerBuilder().setClientConfiguration(config).setTopics(Arrays.copyOfRange(arguments, 3, arguments.length))
        .setTransactionChecker(view -> TransactionResolution.valueOf(ask("check", bodyOf(view)).toUpperCase())).build();
  }

  private static String bodyOf(MessageView view) {
    return StandardCharsets.UTF_8.decode(view.getBody()).toString();
  }

  @Override
  void send(Send command) throws Exception {
    MessageBuilder message = sdk.newMessageBuilder().setTopic(command.topic()).setTag(command.tag()).setBody(command.bodies().getBytes());
    switch (command.kind()) {
      case "async" -> producer.sendAsync(message.build()).get();
      case "delayed" -> producer.send(message.setDeliveryTimestamp(System.currentTimeMillis() + 1_000).build());
      case "ordered" -> producer.send(message.setMessageGroup(command.messageGroup()).build());
      case "keyed" -> reportReceipt(command.bodies(),
          producer.send(message.addProperty("DEDUP_KEY", command.messageGroup()).build()).getMessageId().toString());
      case "transaction" -> {
        Transaction transaction = producer.beginTransaction();
        producer.send(message.build(), transaction);
        String decision = ask("transact", command.bodies());
        if (decision.equals("commit")) transaction.commit();
        if (decision.equals("rollback")) transaction.rollback();
      }
      default -> producer.send(message.build());
    }
  }

  @Override
  AutoCloseable consume(Consume command) throws Exception {
    Map<String, FilterExpression> subscriptions = Map.of(command.topic(),
        new FilterExpression(command.expression(), command.isSql() ? FilterExpressionType.SQL92 : FilterExpressionType.TAG));
    if (command.kind().equals("push")) {
      return sdk.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(command.group())
          .setSubscriptionExpressions(subscriptions)
          .setMessageListener(view -> command.callListener(bodyOf(view).getBytes()) ? ConsumeResult.SUCCESS : ConsumeResult.FAILURE)
          .build();
    }
    SimpleConsumer consumer = sdk.newSimpleConsumerBuilder().setClientConfiguration(config).setConsumerGroup(command.group())
        .setSubscriptionExpressions(subscriptions).setAwaitDuration(Duration.ofSeconds(5)).build();
    return repeat(() -> {
      for (MessageView view : consumer.receive(16, Duration.ofSeconds(15))) {
        try {
          if (command.callListener(bodyOf(view).getBytes())) consumer.ack(view);
          else consumer.changeInvisibleDuration(view, Duration.ofSeconds(1));
        } catch (ClientException problem) {
          System.out.println(describe(problem));
        }
      }
    }, consumer);
  }

  public static void main(String[] arguments) throws Exception {
    new GrpcDriver(arguments).serve();
  }
}
