import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.client.utils.MessageUtil;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;

/** The driver of bench/operations for Apache's remoting client. */
public class RemotingOperations extends Operations implements TransactionListener, SendCallback {
  private final TransactionMQProducer producer;

  RemotingOperations(String line) {
    super(line);
    producer = new TransactionMQProducer("senders-" + group);
  }

  private void configure(ClientConfig client) {
    client.setNamesrvAddr(address);
    client.setInstanceName(topic + "-" + hashCode());
    client.setMqClientApiTimeout(PATIENCE_MS);
  }

  @Override
  public LocalTransactionState executeLocalTransaction(Message message, Object unused) {
    return call.equals("rollback") ? LocalTransactionState.ROLLBACK_MESSAGE : LocalTransactionState.COMMIT_MESSAGE;
  }

  @Override
  public LocalTransactionState checkLocalTransaction(MessageExt message) {
    return executeLocalTransaction(message, null);
  }

  @Override
  public void onSuccess(SendResult result) {
    stored(result);
    complete(null);
  }

  @Override
  public void onException(Throwable problem) {
    complete(problem);
  }

  private SendResult stored(SendResult result) {
    if (result.getSendStatus() != SendStatus.SEND_OK) fail(result.getSendStatus());
    return result;
  }

  private Message message(long number) {
    Message message = new Message(topic, body);
    forEachProperty(number, (name, value) -> MessageAccessor.putProperty(message, name, value));
    return message;
  }

  /** It also starts the threads and connections that a consumer shares. */
  private void connect() throws Exception {
    configure(producer);
    producer.setSendMsgTimeout(PATIENCE_MS);
    producer.setTransactionListener(this);
    producer.setEnableTrace(field("option").equals("trace"));
    if (!field("option").equals("compress")) producer.setCompressMsgBodyOverHowmuch(Integer.MAX_VALUE);
    producer.start();
    clients.add(producer::shutdown);
    producer.maxOffset(producer.fetchPublishMessageQueues(topic).get(0));
  }

  @Override
  Send startProducer() throws Exception {
    connect();
    if (call.equals("request")) startReplier();
    return switch (call) {
      case "send" -> number -> stored(producer.send(message(number)));
      case "async" -> number -> producer.send(message(number), this);
      case "oneway" -> number -> producer.sendOneway(message(number));
      case "batch" -> number -> stored(producer.send(LongStream.range(number, number + BATCH_SIZE).mapToObj(this::message).toList()));
      case "recall" -> number -> producer.recallMessage(topic, stored(producer.send(message(number))).getRecallHandle());
      case "request" -> number -> producer.request(message(number), PATIENCE_MS);
      case "transaction", "rollback" -> number -> stored(producer.sendMessageInTransaction(message(number), null));
      default -> throw new IllegalArgumentException(call);
    };
  }

  private void startReplier() throws Exception {
    DefaultMQPushConsumer consumer = pushConsumer();
    consumer.registerMessageListener((MessageListenerConcurrently) (requests, context) -> {
      try {
        stored(producer.send(MessageUtil.createReplyMessage(requests.get(0), "reply".getBytes())));
      } catch (Exception problem) {
        fail(problem);
      }
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
  }

  private MessageSelector selector() {
    return field("language").equals("sql") ? MessageSelector.bySql(field("filter")) : MessageSelector.byTag(field("filter"));
  }

  private DefaultMQPushConsumer pushConsumer() throws Exception {
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group);
    configure(consumer);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setConsumeThreadMin(width);
    consumer.setConsumeThreadMax(width);
    consumer.subscribe(topic, selector());
    clients.add(0, consumer::shutdown);
    return consumer;
  }

  private boolean listen(List<MessageExt> messages) {
    boolean succeeds = true;
    for (MessageExt one : messages) {
      if (call.equals("pop") != (one.getProperty("POP_CK") != null)) fail("the broker chose another way to consume");
      succeeds &= listen(ByteBuffer.wrap(one.getBody()), one.getReconsumeTimes());
    }
    return succeeds;
  }

  @Override
  Step prepareConsumer() throws Exception {
    connect();
    if (call.equals("poll")) return preparePoll();
    DefaultMQPushConsumer consumer = pushConsumer();
    consumer.setClientRebalance(!call.equals("pop"));
    if (call.equals("broadcast")) consumer.setMessageModel(MessageModel.BROADCASTING);
    if (call.equals("batch-listener")) consumer.setConsumeMessageBatchMaxSize(BATCH_SIZE);
    if (field("listener").equals("fails")) consumer.setMaxReconsumeTimes(0); // it counts instead of the group's limit
    if (call.equals("orderly")) {
      consumer.registerMessageListener((MessageListenerOrderly) (messages, context) ->
          listen(messages) ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
    } else {
      consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) ->
          listen(messages) ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER);
    }
    return consumer::start;
  }

  private Step preparePoll() throws Exception {
    DefaultLitePullConsumer consumer = new DefaultLitePullConsumer(group);
    configure(consumer);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe(topic, selector());
    clients.add(0, consumer::shutdown);
    return () -> {
      consumer.start();
      repeatInThreads(1, () -> listen(consumer.poll(1_000)));
    };
  }

  public static void main(String[] arguments) {
    serve(RemotingOperations::new);
  }
}
