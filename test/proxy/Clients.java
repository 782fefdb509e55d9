import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.*;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.*;
import org.apache.rocketmq.remoting.RPCHook;

/**
 * Apache's Java client with its default settings. Arguments: ADDRESS USER PASSWORD, and then one of these:
 *
 * <p>work STOP-FILE: it prints "ready", works until the file exists, and fails unless every send succeeded and every kind of consumer
 * got every message.
 *
 * <p>refused TEXT: it fails unless a send is refused with this text.
 */
public class Clients {
  static final int KEYS = 8;
  static String address;

  static void check(boolean holds, String why) { if (!holds) throw new AssertionError(why); }

  static int number(Message message) { return Integer.parseInt(new String(message.getBody(), StandardCharsets.UTF_8)); }

  static Message message(String topic, int number) { return new Message(topic, Integer.toString(number).getBytes(StandardCharsets.UTF_8)); }

  static void push(RPCHook user, String group, String topic, MessageListener listener) throws Exception {
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group, user);
    consumer.setNamesrvAddr(address);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe(topic, "*");
    if (listener instanceof MessageListenerOrderly) consumer.registerMessageListener((MessageListenerOrderly) listener);
    else consumer.registerMessageListener((MessageListenerConcurrently) listener);
    consumer.start();
  }

  /** The first delivery of message 1 fails, so it must come back through the retry topic. */
  static MessageListenerConcurrently into(Set<Integer> got) {
    return (messages, context) -> {
      MessageExt one = messages.get(0);
      if (number(one) == 1 && one.getReconsumeTimes() == 0) return ConsumeConcurrentlyStatus.RECONSUME_LATER;
      got.add(number(one));
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    };
  }

  static void await(String what, Callable<Boolean> holds) throws Exception {
    for (long end = System.currentTimeMillis() + 90_000; !holds.call(); Thread.sleep(20))
      check(System.currentTimeMillis() < end, "timed out: " + what);
  }

  static void expectRefusal(String user, String password, String text) throws Exception {
    DefaultMQProducer stranger = new DefaultMQProducer("strangers", new AclClientRPCHook(new SessionCredentials(user, password)));
    stranger.setNamesrvAddr(address);
    stranger.setInstanceName("stranger");
    // A cold JVM can spend the default of 3 s on loading classes.
    stranger.setMqClientApiTimeout(60_000);
    stranger.setSendMsgTimeout(60_000);
    stranger.start();
    try {
      stranger.send(message("orders", -1));
      throw new AssertionError("accepted instead of: " + text);
    } catch (Exception refused) {
      check((refused + " " + refused.getCause()).contains(text), "another error: " + refused);
    }
    stranger.shutdown();
  }

  static void run(RPCHook user, Path stop) throws Exception {
    Set<Integer> pushed = ConcurrentHashMap.newKeySet(), committed = ConcurrentHashMap.newKeySet();
    Set<Integer> ordered = ConcurrentHashMap.newKeySet(), overtaking = ConcurrentHashMap.newKeySet(), pulled = new HashSet<>();
    push(user, "pushing", "orders", into(pushed));
    push(user, "paying", "payments", into(committed));
    push(user, "ordering", "orders", (MessageListenerOrderly) (messages, context) -> {
      int number = number(messages.get(0));
      if (number >= KEYS && !ordered.contains(number - KEYS)) overtaking.add(number);
      ordered.add(number);
      return ConsumeOrderlyStatus.SUCCESS;
    });
    DefaultLitePullConsumer puller = new DefaultLitePullConsumer("pulling", user);
    puller.setNamesrvAddr(address);
    puller.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    puller.subscribe("orders", "*");
    puller.start();
    TransactionMQProducer producer = new TransactionMQProducer("shop", user);
    producer.setNamesrvAddr(address);
    producer.setTransactionListener(new TransactionListener() {
      public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
        return number(message) % 10 == 2 ? LocalTransactionState.UNKNOW : LocalTransactionState.COMMIT_MESSAGE;
      }

      public LocalTransactionState checkLocalTransaction(MessageExt message) { return LocalTransactionState.COMMIT_MESSAGE; }
    });
    producer.start();
    List<MessageQueue> queues = producer.fetchPublishMessageQueues("orders");
    int count = 0;
    for (; count <= KEYS || !Files.exists(stop); count++, Thread.sleep(10)) {
      SendResult sent = producer.send(message("orders", count), queues.get(count % KEYS % queues.size()));
      check(sent.getSendStatus() == SendStatus.SEND_OK, "send " + count + ": " + sent);
      producer.sendMessageInTransaction(message("payments", count), null);
      for (MessageExt one : puller.poll(0)) pulled.add(number(one));
      if (count == KEYS) {
        await("the first messages", () -> ordered.size() > KEYS && pushed.size() >= KEYS);
        System.out.println("ready");
      }
    }
    int all = count;
    await("the push consumer", () -> pushed.size() == all);
    await("the orderly consumer", () -> ordered.size() == all);
    await("the transactions", () -> committed.size() == all);
    await("the pull consumer", () -> {
      for (List<MessageExt> more; !(more = puller.poll(0)).isEmpty();)
        for (MessageExt one : more) pulled.add(number(one));
      return pulled.size() == all;
    });
    check(overtaking.isEmpty(), "out of order: " + overtaking);
    System.out.println("sent " + all);
  }

  public static void main(String[] arguments) {
    try {
      address = arguments[0];
      if (arguments[3].equals("refused")) {
        expectRefusal(arguments[1], arguments[2], arguments[4]);
      } else {
        expectRefusal(arguments[1], "wrong", "authentication failed");
        run(new AclClientRPCHook(new SessionCredentials(arguments[1], arguments[2])), Path.of(arguments[4]));
      }
      System.exit(0);
    } catch (Throwable why) {
      why.printStackTrace(System.out);
      System.exit(1);
    }
  }
}
