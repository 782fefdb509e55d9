import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageExt;

/** Apache's remoting client of version 4.9 or 5, with its default settings. Arguments: ADDRESS USER PASSWORD. */
public class RemotingDriver extends Driver implements TransactionListener {
  private final String address;
  private final String user;
  private final AclClientRPCHook signer;
  final TransactionMQProducer producer;

  RemotingDriver(String[] arguments) throws Exception {
    address = arguments[0];
    user = arguments[1];
    signer = new AclClientRPCHook(new SessionCredentials(user, arguments[2]));
    producer = new TransactionMQProducer(user, signer);
    configure(producer, "producer");
    producer.setTransactionListener(this);
    producer.start();
  }

  void configure(ClientConfig client, String member) {
    client.setNamesrvAddr(address);
    client.setInstanceName(user + "-" + member);
  }

  private static LocalTransactionState askDecision(String request, Message message) {
    return switch (ask(request, new String(message.getBody()))) {
      case "commit" -> LocalTransactionState.COMMIT_MESSAGE;
      case "rollback" -> LocalTransactionState.ROLLBACK_MESSAGE;
      default -> LocalTransactionState.UNKNOW;
    };
  }

  @Override
  public LocalTransactionState executeLocalTransaction(Message message, Object unused) {
    return askDecision("transact", message);
  }

  @Override
  public LocalTransactionState checkLocalTransaction(MessageExt message) {
    return askDecision("check", message);
  }

  @Override
  void send(Send command) throws Exception {
    List<Message> batch = Arrays.stream(command.bodies().split(","))
        .map(body -> new Message(command.topic(), command.tag(), body.getBytes())).toList();
    Message message = batch.get(0);
    if (command.kind().equals("oneway")) {
      producer.sendOneway(message);
      return;
    }
    if (command.kind().equals("delayed")) message.setDelayTimeLevel(1);
    if (command.kind().equals("keyed")) message.putUserProperty("DEDUP_KEY", command.messageGroup());
    SendResult result = switch (command.kind()) {
      case "async" -> sendAsync(message);
      case "batch" -> producer.send(batch);
      case "transaction" -> producer.sendMessageInTransaction(message, null);
      case "ordered" -> {
        MessageAccessor.putProperty(message, "__SHARDINGKEY", command.messageGroup());
        yield producer.send(message, (queues, unused, key) -> queues.get(Math.floorMod(key.hashCode(), queues.size())),
            command.messageGroup());
      }
      default -> producer.send(message);
    };
    if (result.getSendStatus() != SendStatus.SEND_OK) throw new IllegalStateException(result.getSendStatus().name());
    if (command.kind().equals("keyed")) reportReceipt(command.bodies(), result.getTransactionId());
  }

  private SendResult sendAsync(Message message) throws Exception {
    CompletableFuture<SendResult> result = new CompletableFuture<>();
    producer.send(message, new SendCallback() {
      @Override
      public void onSuccess(SendResult sent) {
        result.complete(sent);
      }

      @Override
      public void onException(Throwable problem) {
        result.completeExceptionally(problem);
      }
    });
    return result.get();
  }

  /** One at a time, as an application starts its consumers. */
  @Override
  synchronized AutoCloseable consume(Consume command) throws Exception {
    MessageSelector filter = command.isSql() ? MessageSelector.bySql(command.expression()) : MessageSelector.byTag(command.expression());
    if (command.kind().equals("pull")) return startPull(command, filter);
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(command.group(), signer, new AllocateMessageQueueAveragely());
    configure(consumer, command.member());
    consumer.subscribe(command.topic(), filter);
    if (!command.kind().equals("pop")) consumer.setMaxReconsumeTimes(2); // a returned message names the client's limit
    if (command.kind().equals("orderly")) {
      consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> command.callListener(messages.get(0).getBody())
          ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
    } else {
      consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> command.callListener(messages.get(0).getBody())
          ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER);
    }
    // By reflection, because the versions differ in these methods and in the package of MessageModel.
    if (command.kind().equals("pop")) consumer.getClass().getMethod("setClientRebalance", boolean.class).invoke(consumer, false);
    if (command.kind().equals("broadcast")) {
      Class<?> model = consumer.getMessageModel().getClass();
      consumer.getClass().getMethod("setMessageModel", model).invoke(consumer, model.getField("BROADCASTING").get(null));
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    }
    consumer.start();
    return consumer::shutdown;
  }

  private AutoCloseable startPull(Consume command, MessageSelector filter) throws Exception {
    DefaultLitePullConsumer consumer = new DefaultLitePullConsumer(command.group(), signer);
    configure(consumer, command.member());
    consumer.subscribe(command.topic(), filter);
    consumer.start();
    return repeat(() -> consumer.poll(1_000).forEach(message -> command.callListener(message.getBody())), consumer::shutdown);
  }

  public static void main(String[] arguments) throws Exception {
    new RemotingDriver(arguments).serve();
  }
}
