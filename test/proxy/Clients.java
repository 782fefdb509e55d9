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
 * <p>work STOP-FILE: it works until the file exists, and fails unless every send succeeded and every kind of consumer got every message.
 * It prints "ready" when messages flow, and again 50 messages after each line of input.
 *
 * <p>resend STOP-FILE: the same, but it repeats a failed send, as an application must whose connection was cut.
 *
 * <p>refused TEXT: it fails unless a send is refused with this text.
 */
public class Clients {
  static final int KEYS = 8;
  static String address;
  static boolean resends;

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

  static void send(Callable<SendResult> attempt) throws Exception {
    await("a send", () -> {
      try {
        SendResult sent = attempt.call();
        check(sent.getSendStatus() == SendStatus.SEND_OK, sent.toString());
        return true;
      } catch (Exception failure) {
        if (resends) return false;
        throw failure;
      }
    });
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
    for (int reportAt = KEYS; !Files.exists(stop); count++, Thread.sleep(10)) {
      int number = count;
      send(() -> producer.send(message("orders", number), queues.get(number % KEYS % queues.size())));
      send(() -> producer.sendMessageInTransaction(message("payments", number), null));
      for (MessageExt one : puller.poll(0)) pulled.add(number(one));
      if (count == KEYS) await("the first messages", () -> ordered.size() > KEYS && pushed.size() >= KEYS);
      if (System.in.available() > 0 && System.in.read() == '\n') reportAt = count + 50;
      if (count == reportAt) System.out.println("ready");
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
      resends = arguments[3].equals("resend");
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
