import java.util.Arrays;
import java.util.List;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * More kinds of sends for the remoting driver of test/delivery. A body is its own deduplication key, up to its first colon. The field
 * MESSAGE_GROUP is the argument of the kind. A receipt is: BODY FIRST_ID OWN_ID ASKED_BROKER OFFSET_ID QUEUE_OFFSET RECALL_HANDLE.
 */
public class RepeatDriver extends RemotingDriver {
  RepeatDriver(String[] arguments) throws Exception {
    super(arguments);
  }

  private static Message keyed(String topic, String body) {
    Message message = new Message(topic, body.getBytes());
    message.putUserProperty("DEDUP_KEY", body.split(":")[0]);
    return message;
  }

  private MessageQueue queueAt(String topic, String broker) throws Exception {
    return producer.fetchPublishMessageQueues(topic).stream().filter(one -> one.getBrokerName().equals(broker)).findFirst().orElseThrow();
  }

  private MessageExt firstMessageOf(String topic) throws Exception {
    DefaultLitePullConsumer consumer = new DefaultLitePullConsumer("forwarders");
    configure(consumer, "forwarder");
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setAutoCommit(false);
    consumer.start();
    try {
      consumer.assign(consumer.fetchMessageQueues(topic));
      return consumer.poll(30_000).getFirst();
    } finally {
      consumer.shutdown();
    }
  }

  private static void report(String body, SendResult sent) {
    if (sent.getSendStatus() != SendStatus.SEND_OK) throw new IllegalStateException(sent.getSendStatus().name());
    reportReceipt(body, sent.getTransactionId(), sent.getMsgId(), sent.getMessageQueue().getBrokerName(), sent.getOffsetMsgId(),
        Long.toString(sent.getQueueOffset()), sent.getRecallHandle());
  }

  @Override
  void send(Send command) throws Exception {
    String topic = command.topic();
    String body = command.bodies();
    String argument = command.messageGroup();
    Message message = keyed(topic, body);
    switch (command.kind()) {
      case "anywhere" -> report(body, producer.send(message));
      case "at" -> report(body, producer.send(message, queueAt(topic, argument)));
      case "oneway at" -> producer.sendOneway(message, queueAt(topic, argument));
      case "batch at" -> {
        List<Message> batch = Arrays.stream(body.split(",")).map(one -> keyed(topic, one)).toList();
        report(body, producer.send(batch, queueAt(topic, argument)));
      }
      case "timer" -> {
        message.setDelayTimeMs(Long.parseLong(argument));
        report(body, producer.send(message));
      }
      case "recall" -> producer.recallMessage(topic, argument);
      case "transaction" -> report(body, producer.sendMessageInTransaction(message, null));
      case "one object twice" -> {
        Message withoutKey = new Message(topic, body.getBytes());
        report(body, producer.send(withoutKey, queueAt(topic, "broker-a")));
        report(body, producer.send(withoutKey, queueAt(topic, argument)));
      }
      case "forward from" -> {
        MessageExt consumed = firstMessageOf(argument);
        consumed.setTopic(topic);
        report(body, producer.send(consumed));
      }
      default -> super.send(command);
    }
  }

  public static void main(String[] arguments) throws Exception {
    new RepeatDriver(arguments).serve();
  }
}
