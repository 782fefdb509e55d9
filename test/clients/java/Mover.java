import java.util.*;
import java.util.concurrent.*;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.*;

/** `send TOPIC FROM TO`, or `consume TOPIC GROUP COUNT`, which prints what came. */
public class Mover {
  /** A broker opens its port before it registers with the name server. */
  static void awaitBroker(DefaultMQProducer producer) throws Exception {
    long deadline = System.currentTimeMillis() + 90_000;
    while (true) {
      try { producer.fetchPublishMessageQueues(producer.getCreateTopicKey()); return; }
      catch (org.apache.rocketmq.client.exception.MQClientException e) { if (System.currentTimeMillis() > deadline) throw e; }
      Thread.sleep(100);
    }
  }

  public static void main(String[] args) throws Exception {
    String topic = args[1];
    if (args[0].equals("send")) {
      DefaultMQProducer producer = new DefaultMQProducer("movers");
      producer.setNamesrvAddr(System.getenv("NAME_SERVER"));
      producer.setSendMsgTimeout(10_000);
      producer.start();
      awaitBroker(producer);
      for (int i = Integer.parseInt(args[2]); i < Integer.parseInt(args[3]); ++i)
        if (producer.send(new Message(topic, "", "key-" + i, String.valueOf(i).getBytes())).getSendStatus() != SendStatus.SEND_OK)
          throw new IllegalStateException("message " + i + " is not stored");
      producer.shutdown();
    } else {
      int count = Integer.parseInt(args[3]);
      CountDownLatch open = new CountDownLatch(count);
      Semaphore wanted = new Semaphore(count);
      DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(args[2]);
      consumer.setNamesrvAddr(System.getenv("NAME_SERVER"));
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
      consumer.setConsumeThreadMin(1);
      consumer.setConsumeThreadMax(1);
      consumer.subscribe(topic, "*");
      consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
        if (!wanted.tryAcquire()) return ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT;
        for (MessageExt one : messages) System.out.println("GOT " + new String(one.getBody()));
        open.countDown();
        return ConsumeOrderlyStatus.SUCCESS;
      });
      consumer.start();
      if (!open.await(90, TimeUnit.SECONDS)) System.out.println("MISSING " + open.getCount());
      consumer.setAwaitTerminationMillisWhenShutdown(30_000); // until the listener's last offset is recorded
      consumer.shutdown();
    }
    System.exit(0);
  }
}
