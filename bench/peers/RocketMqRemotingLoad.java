import java.io.File;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;

/** Like RocketMqGrpcLoad, with the remoting client and all arguments. With -Dpop=true the broker chooses how it consumes. */
public class RocketMqRemotingLoad {
  static final long BACKLOG_MAX = 20_000;
  static volatile boolean isPaused;

  public static void main(String[] arguments) throws Exception {
    String topic = arguments[1];
    byte[] body = new byte[Integer.parseInt(arguments[2])];
    var user = new AclClientRPCHook(new SessionCredentials(arguments[5], arguments[6]));
    LongAdder sent = new LongAdder(), failed = new LongAdder(), consumed = new LongAdder();
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(arguments[4], user);
    consumer.setNamesrvAddr(arguments[0]);
    consumer.setClientRebalance(!Boolean.getBoolean("pop"));
    consumer.setMqClientApiTimeout(60_000); // a cold JVM is slow in its first TLS handshake
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      boolean isPopped = messages.get(0).getProperty("POP_CK") != null;
      (isPopped == consumer.isClientRebalance() ? failed : consumed).add(messages.size());
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
    DefaultMQProducer producer = new DefaultMQProducer("writers", user);
    producer.setNamesrvAddr(arguments[0]);
    // Each timeout closes the connection, and the handshakes of a cold JVM then cause the next timeouts.
    producer.setSendMsgTimeout(60_000);
    producer.start();
    long period = Long.parseLong(arguments[3]) * 1_000_000_000 / Long.getLong("rate", Long.MAX_VALUE);
    for (int i = 0; i < Integer.parseInt(arguments[3]); i++)
      new Thread(() -> {
        for (long due = System.nanoTime();; due = Math.max(due + period, System.nanoTime() - 100_000_000)) {
          try {
            if (period > 0) LockSupport.parkNanos(due - System.nanoTime());
            while (isPaused) Thread.sleep(500);
            while (sent.sum() - consumed.sum() > BACKLOG_MAX) Thread.sleep(20);
            (producer.send(new Message(topic, body)).getSendStatus() == SendStatus.SEND_OK ? sent : failed).increment();
          } catch (Exception problem) {
            failed.increment();
          }
        }
      }).start();
    while (true) {
      isPaused = new File(topic + ".paused").exists();
      System.out.printf("totals sent=%d consumed=%d failed=%d%n", sent.sum(), consumed.sum(), failed.sum());
      Thread.sleep(1_000);
    }
  }
}
