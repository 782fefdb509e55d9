import java.lang.reflect.Method;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.*;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.*;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** Tries one feature after another with Apache's Java client, and prints a line for each. */
public class Features {
  interface Trial { void run() throws Exception; }

  static final String NAME_SERVER = System.getenv("NAME_SERVER");
  static final RPCHook USER = System.getenv("ACCESS_KEY") == null ? null
      : new AclClientRPCHook(new SessionCredentials(System.getenv("ACCESS_KEY"), System.getenv("SECRET_KEY")));
  static final long LIMIT_MS = 60_000; // after a restart, a client of RocketMQ 4 says within half a minute what it subscribes to
  static final Map<String, Trial> TRIALS = new LinkedHashMap<>();
  static int names = 0;

  static String fresh(String what) { return what + "_" + Long.toString(System.nanoTime(), 36) + "_" + names++; }

  static void check(boolean holds, String why) { if (!holds) throw new IllegalStateException(why); }

  /** Tries again and again until it holds. */
  static void until(Callable<Boolean> holds, Callable<String> otherwise) throws Exception {
    long end = System.currentTimeMillis() + LIMIT_MS;
    while (!holds.call()) {
      check(System.currentTimeMillis() < end, otherwise.call());
      Thread.sleep(20);
    }
  }

  static DefaultMQProducer producer() throws Exception {
    DefaultMQProducer made = new DefaultMQProducer(fresh("senders"), USER);
    made.setNamesrvAddr(NAME_SERVER);
    made.setInstanceName(fresh("sender"));
    made.setSendMsgTimeout(10_000);
    made.start();
    return made;
  }

  /** Consumes until it is closed; the test looks at what came. */
  static class Reader implements AutoCloseable {
    final DefaultMQPushConsumer consumer;
    final Queue<String> got = new ConcurrentLinkedQueue<>();
    final AtomicInteger failures = new AtomicInteger();
    Predicate fails = m -> false;
    int delayLevel = 1; // of what has failed
    interface Predicate { boolean of(MessageExt m); }

    Reader(String group) throws Exception {
      consumer = new DefaultMQPushConsumer(group, USER, new org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely());
      consumer.setNamesrvAddr(NAME_SERVER);
      consumer.setInstanceName(fresh("reader"));
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
      consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
        for (MessageExt m : messages) {
          if (fails.of(m)) { failures.incrementAndGet(); context.setDelayLevelWhenNextConsume(delayLevel); return ConsumeConcurrentlyStatus.RECONSUME_LATER; }
          got.add(new String(m.getBody()));
        }
        return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
      });
    }
    Reader start(String topic, String tags) throws Exception { consumer.subscribe(topic, tags); consumer.start(); return this; }
    void await(Collection<String> wanted) throws Exception {
      Set<String> missing = new TreeSet<>(wanted);
      until(() -> { missing.removeAll(got); return missing.isEmpty(); }, () -> "did not come: " + missing);
    }
    public void close() { consumer.shutdown(); }
  }

  static List<String> send(DefaultMQProducer to, String topic, int count) throws Exception {
    List<String> bodies = new ArrayList<>();
    for (int i = 0; i < count; ++i) {
      bodies.add("m" + i);
      SendResult result = to.send(new Message(topic, "a", "k" + i, ("m" + i).getBytes()));
      check(result.getSendStatus() == SendStatus.SEND_OK, "answer " + result);
    }
    return bodies;
  }

  static void set(Object of, String method, Object value) throws Exception {
    for (Method m : of.getClass().getMethods())
      if (m.getName().equals(method) && m.getParameterCount() == 1) {
        Class<?> type = m.getParameterTypes()[0];
        m.invoke(of, type.isEnum() ? Enum.valueOf((Class) type, (String) value) : value);
        return;
      }
    throw new UnsupportedOperationException("this client has no " + method);
  }

  static void withProducer(TrialWith trial) throws Exception {
    DefaultMQProducer p = producer();
    try { trial.run(p, fresh("topic")); } finally { p.shutdown(); }
  }
  interface TrialWith { void run(DefaultMQProducer p, String topic) throws Exception; }

  static void sending() throws Exception {
    withProducer((p, topic) -> {
      List<String> bodies = send(p, topic, 3);
      CountDownLatch answered = new CountDownLatch(1);
      p.send(new Message(topic, "async".getBytes()), new SendCallback() {
        public void onSuccess(SendResult result) { answered.countDown(); }
        public void onException(Throwable why) { }
      });
      check(answered.await(10, TimeUnit.SECONDS), "no answer to an asynchronous send");
      p.sendOneway(new Message(topic, "oneway".getBytes()));
      bodies.add("async");
      bodies.add("oneway");
      try (Reader reader = new Reader(fresh("group")).start(topic, "*")) { reader.await(bodies); }
    });
  }

  static void batch() throws Exception {
    withProducer((p, topic) -> {
      List<Message> all = new ArrayList<>();
      for (int i = 0; i < 10; ++i) all.add(new Message(topic, ("b" + i).getBytes()));
      p.send(all);
      try (Reader reader = new Reader(fresh("group")).start(topic, "*")) { reader.await(Arrays.asList("b0", "b5", "b9")); }
    });
  }

  static void selector() throws Exception {
    withProducer((p, topic) -> {
      Set<Integer> queues = new TreeSet<>();
      for (int i = 0; i < 8; ++i)
        queues.add(p.send(new Message(topic, ("m" + i).getBytes()), (list, m, key) -> list.get((Integer) key % list.size()), 1).getMessageQueue().getQueueId());
      check(queues.size() == 1, "messages of one key are in queues " + queues);
    });
  }

  static void delay() throws Exception {
    withProducer((p, topic) -> {
      Message m = new Message(topic, "late".getBytes());
      m.setDelayTimeLevel(2);
      long sent = System.currentTimeMillis();
      p.send(m);
      try (Reader reader = new Reader(fresh("group")).start(topic, "*")) {
        reader.await(Collections.singletonList("late"));
        check(System.currentTimeMillis() - sent >= 5_000, "it came too early");
      }
    });
  }

  static void recall() throws Exception {
    withProducer((p, topic) -> {
      SendResult recalled = null;
      for (String body : Arrays.asList("recalled", "kept")) {
        Message m = new Message(topic, body.getBytes());
        set(m, "setDelayTimeSec", recalled == null ? 8L : 10L);
        SendResult result = p.send(m);
        if (recalled == null) recalled = result;
      }
      Object handle = SendResult.class.getMethod("getRecallHandle").invoke(recalled);
      DefaultMQProducer.class.getMethod("recallMessage", String.class, String.class).invoke(p, topic, handle);
      try (Reader reader = new Reader(fresh("group")).start(topic, "*")) {
        reader.await(Collections.singletonList("kept"));
        check(!reader.got.contains("recalled"), "the recalled message came");
      }
    });
  }

  static void priority() throws Exception {
    withProducer((p, topic) -> {
      Process create = new ProcessBuilder(System.getenv("PROGRAM"), "topic", "create", topic, "--type", "priority", "--queues", "3",
          "-n", NAME_SERVER).start();
      check(create.waitFor() == 0, "the topic was not created");
      for (int priority : new int[] {2, 0, 0, 1}) {
        Message m = new Message(topic, "m".getBytes());
        set(m, "setPriority", priority);
        int queue = p.send(m).getMessageQueue().getQueueId();
        check(queue == priority, "priority " + priority + " is in queue " + queue);
      }
    });
  }

  static void transaction() throws Exception {
    String topic = fresh("topic");
    TransactionMQProducer p = new TransactionMQProducer(fresh("senders"), USER);
    p.setNamesrvAddr(NAME_SERVER);
    p.setInstanceName(fresh("sender"));
    p.setTransactionListener(new TransactionListener() {
      public LocalTransactionState executeLocalTransaction(Message m, Object state) { return (LocalTransactionState) state; }
      public LocalTransactionState checkLocalTransaction(MessageExt m) { return LocalTransactionState.COMMIT_MESSAGE; }
    });
    p.start();
    try (Reader reader = new Reader(fresh("group"))) {
      p.sendMessageInTransaction(new Message(topic, "rolled back".getBytes()), LocalTransactionState.ROLLBACK_MESSAGE);
      p.sendMessageInTransaction(new Message(topic, "committed".getBytes()), LocalTransactionState.COMMIT_MESSAGE);
      p.sendMessageInTransaction(new Message(topic, "asked".getBytes()), LocalTransactionState.UNKNOW);
      reader.start(topic, "*").await(Arrays.asList("committed", "asked"));
      check(!reader.got.contains("rolled back"), "a message came that was rolled back");
    } finally { p.shutdown(); }
  }

  static void orderly() throws Exception {
    withProducer((p, topic) -> {
      for (int i = 0; i < 20; ++i) p.send(new Message(topic, String.valueOf(i).getBytes()), (list, m, key) -> list.get(0), null);
      List<String> got = Collections.synchronizedList(new ArrayList<>());
      Reader reader = new Reader(fresh("group"));
      reader.consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
        for (MessageExt m : messages) got.add(new String(m.getBody()));
        reader.got.addAll(got);
        return ConsumeOrderlyStatus.SUCCESS;
      });
      try { reader.start(topic, "*").await(Arrays.asList("19")); } finally { reader.close(); }
      for (int i = 0; i < 20; ++i) check(got.get(i).equals(String.valueOf(i)), "the order is " + got);
    });
  }

  static void broadcast() throws Exception {
    withProducer((p, topic) -> {
      List<String> first = send(p, topic, 1);
      String group = fresh("group");
      Reader one = new Reader(group), other = new Reader(group);
      set(one.consumer, "setMessageModel", "BROADCASTING");
      set(other.consumer, "setMessageModel", "BROADCASTING");
      try {
        one.start(topic, "*");
        other.start(topic, "*");
        one.await(first);
        other.await(first);
        List<String> bodies = send(p, topic, 8);
        one.await(bodies);
        other.await(bodies);
      }
      finally { one.close(); other.close(); }
    });
  }

  static void litePull() throws Exception {
    withProducer((p, topic) -> {
      List<String> bodies = send(p, topic, 5);
      DefaultLitePullConsumer c = new DefaultLitePullConsumer(fresh("group"), USER);
      c.setNamesrvAddr(NAME_SERVER);
      c.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
      c.subscribe(topic, "*");
      c.start();
      try {
        Set<String> missing = new TreeSet<>(bodies);
        long end = System.currentTimeMillis() + LIMIT_MS;
        while (!missing.isEmpty()) {
          for (MessageExt m : c.poll(1_000)) missing.remove(new String(m.getBody()));
          check(System.currentTimeMillis() < end, "did not come: " + missing);
        }
      } finally { c.shutdown(); }
    });
  }

  static void pop() throws Exception {
    withProducer((p, topic) -> {
      List<String> bodies = send(p, topic, 20);
      try (Reader reader = new Reader(fresh("group"))) {
        set(reader.consumer, "setClientRebalance", false);
        reader.delayLevel = 0;
        reader.fails = m -> m.getReconsumeTimes() == 0 && new String(m.getBody()).equals("m7");
        reader.start(topic, "*").await(bodies);
        check(reader.got.size() == bodies.size(), "messages came again: " + reader.got);
      }
    });
  }

  static void tags() throws Exception {
    withProducer((p, topic) -> {
      for (String tag : Arrays.asList("a", "b", "c")) p.send(new Message(topic, tag, tag.getBytes()));
      try (Reader reader = new Reader(fresh("group")).start(topic, "a || c")) {
        reader.await(Arrays.asList("a", "c"));
        check(!reader.got.contains("b"), "a message with another tag came");
      }
    });
  }

  static void sql() throws Exception {
    withProducer((p, topic) -> {
      for (int i = 0; i < 10; ++i) { Message m = new Message(topic, ("" + i).getBytes()); m.putUserProperty("price", "" + i); p.send(m); }
      Reader reader = new Reader(fresh("group"));
      reader.consumer.subscribe(topic, MessageSelector.bySql("price > 7"));
      reader.consumer.start();
      try { reader.await(Arrays.asList("8", "9")); check(reader.got.size() == 2, "came: " + reader.got); } finally { reader.close(); }
    });
  }

  static void retry() throws Exception {
    withProducer((p, topic) -> {
      List<String> bodies = send(p, topic, 5);
      try (Reader reader = new Reader(fresh("group"))) {
        reader.fails = m -> m.getReconsumeTimes() < 2 && new String(m.getBody()).equals("m3");
        reader.start(topic, "*").await(bodies);
      }
    });
  }

  static boolean hasRoute(String topic) throws Exception {
    DefaultMQAdminExt tool = new DefaultMQAdminExt(USER);
    tool.setNamesrvAddr(NAME_SERVER);
    tool.setInstanceName(fresh("tool"));
    tool.start();
    try { return tool.examineTopicRouteInfo(topic) != null; }
    catch (org.apache.rocketmq.client.exception.MQClientException e) { return false; }
    finally { tool.shutdown(); }
  }

  static void deadLetter() throws Exception {
    withProducer((p, topic) -> {
      String group = fresh("group");
      send(p, topic, 1);
      try (Reader reader = new Reader(group); Reader buried = new Reader(fresh("group"))) {
        reader.consumer.setMaxReconsumeTimes(1);
        reader.fails = m -> true;
        reader.start(topic, "*");
        // A consumer asks again for a route that does not exist yet after half a minute.
        until(() -> hasRoute("%DLQ%" + group), () -> "there are no dead letters after " + reader.failures + " failures");
        buried.start("%DLQ%" + group, "*").await(Arrays.asList("m0"));
      }
    });
  }

  static void query() throws Exception {
    withProducer((p, topic) -> {
      long begin = System.currentTimeMillis() - 60_000;
      SendResult sent = p.send(new Message(topic, "a", "key-7", "found".getBytes()));
      until(() -> {
        try { return new String(p.queryMessage(topic, "key-7", 10, begin, begin + 3_600_000).getMessageList().get(0).getBody()).equals("found"); }
        catch (org.apache.rocketmq.client.exception.MQClientException e) { return false; } // it is not in the index yet
      }, () -> "the key was not found");
      check(new String(p.viewMessage(topic, sent.getOffsetMsgId()).getBody()).equals("found"), "another message by its id");
    });
  }

  static void request() throws Exception {
    withProducer((p, topic) -> {
      send(p, topic, 1);
      DefaultMQProducer answers = producer(), asks = producer(); // one that has sent already is known to no broker yet
      Reader reader = new Reader(fresh("group"));
      reader.consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
        for (MessageExt m : messages)
          try { if (new String(m.getBody()).equals("question")) answers.send(org.apache.rocketmq.client.utils.MessageUtil.createReplyMessage(m, "answer".getBytes())); }
          catch (Exception e) { e.printStackTrace(); return ConsumeConcurrentlyStatus.RECONSUME_LATER; }
        return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
      });
      reader.start(topic, "*");
      try { check(new String(asks.request(new Message(topic, "question".getBytes()), 20_000).getBody()).equals("answer"), "another answer"); }
      finally { reader.close(); answers.shutdown(); asks.shutdown(); }
    });
  }

  static void trace() throws Exception {
    String topic = fresh("topic"), group = fresh("senders");
    DefaultMQProducer p = new DefaultMQProducer(null, group, USER, true, null);
    p.setNamesrvAddr(NAME_SERVER);
    p.setInstanceName(fresh("sender"));
    p.start();
    Queue<String> traces = new ConcurrentLinkedQueue<>();
    try (Reader reader = new Reader(fresh("group")).start("RMQ_SYS_TRACE_TOPIC", "*")) {
      p.send(new Message(topic, "traced".getBytes()));
      until(() -> reader.got.stream().anyMatch(t -> t.contains(group)), () -> "no trace came");
    } finally { p.shutdown(); }
  }

  /** A tool has a consumer take a message at once, and asks how it is. */
  static void tool() throws Exception {
    withProducer((p, topic) -> {
      SendResult sent = p.send(new Message(topic, "again".getBytes()));
      String group = fresh("group");
      DefaultMQAdminExt tool = new DefaultMQAdminExt(USER);
      tool.setNamesrvAddr(NAME_SERVER);
      tool.setInstanceName(fresh("tool"));
      tool.start();
      try (Reader reader = new Reader(group).start(topic, "*")) {
        reader.await(Arrays.asList("again"));
        String client = reader.consumer.buildMQClientId();
        Object result = tool.consumeMessageDirectly(group, client, topic, sent.getMsgId()).getConsumeResult();
        check(result.toString().equals("CR_SUCCESS"), "the consumer answers " + result);
        check(reader.got.size() == 2, "it came " + reader.got.size() + " times");
        check(tool.getConsumerRunningInfo(group, client, false).getMqTable().size() > 0, "it consumes no queue");
      } finally { tool.shutdown(); }
    });
  }

  /**
   * The harness kills the broker when it reads the line, and answers with a line when it has. It starts it again, or
   * another one takes over, which clients learn within half a minute.
   */
  static void restart() throws Exception {
    withProducer((p, topic) -> {
      List<String> sent = new ArrayList<>(send(p, topic, 1));
      try (Reader reader = new Reader(fresh("group")).start(topic, "*")) {
        reader.await(sent);
        System.out.println("KILL THE BROKER");
        int[] atDeath = {-1}; // how many had been sent
        until(() -> {
          String body = "r" + sent.size();
          try { p.send(new Message(topic, body.getBytes()), 1_000); sent.add(body); } catch (Exception e) { } // nobody takes it now
          if (atDeath[0] < 0 && System.in.available() > 0) atDeath[0] = sent.size();
          return atDeath[0] >= 0 && sent.size() >= atDeath[0] + 100;
        }, () -> "only " + sent.size() + " messages could be sent");
        reader.await(sent);
      }
    });
  }

  public static void main(String[] wanted) throws Exception {
    TRIALS.put("send", Features::sending);
    TRIALS.put("batch", Features::batch);
    TRIALS.put("choose the queue", Features::selector);
    TRIALS.put("delay", Features::delay);
    TRIALS.put("transaction", Features::transaction);
    TRIALS.put("orderly", Features::orderly);
    TRIALS.put("broadcast", Features::broadcast);
    TRIALS.put("lite pull", Features::litePull);
    TRIALS.put("pop", Features::pop);
    TRIALS.put("tags", Features::tags);
    TRIALS.put("SQL92", Features::sql);
    TRIALS.put("retry", Features::retry);
    TRIALS.put("dead letters", Features::deadLetter);
    TRIALS.put("query", Features::query);
    TRIALS.put("request and reply", Features::request);
    TRIALS.put("trace", Features::trace);
    TRIALS.put("asked by a tool", Features::tool);
    TRIALS.put("recall", Features::recall);
    TRIALS.put("priority", Features::priority);
    TRIALS.put("broker killed", Features::restart);
    for (String name : wanted.length > 0 ? Arrays.asList(wanted) : TRIALS.keySet()) {
      String result = "works";
      try { TRIALS.get(name).run(); }
      catch (UnsupportedOperationException e) { result = "not offered"; }
      catch (Throwable e) { result = "failed: " + e; }
      System.out.println("RESULT\t" + name + "\t" + result.replace('\n', ' '));
    }
    System.exit(0);
  }
}
