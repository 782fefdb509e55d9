import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

/** Apache's remoting client with its default settings. Arguments: ADDRESS USER PASSWORD NAME, of the topic and the group. */
public class RemotingTraffic {
  public static void main(String[] args) throws Exception {
    AclClientRPCHook user = new AclClientRPCHook(new SessionCredentials(args[1], args[2]));
    String name = args[3];
    DefaultMQProducer producer = new DefaultMQProducer("senders", user);
    producer.setNamesrvAddr(args[0]);
    producer.setUseTLS(true);
    producer.start();
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(name, user);
    consumer.setNamesrvAddr(args[0]);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setUseTLS(true);
    consumer.subscribe(name, "*");
    consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
      messages.forEach(one -> Traffic.delivered(one.getBody()));
      return ConsumeOrderlyStatus.SUCCESS;
    });
    AtomicBoolean consumes = new AtomicBoolean();
    Traffic.send((body, group) -> {
      // The client repeats a send only if it may choose the queue.
      SendResult sent = name.endsWith("-unordered") ? producer.send(new Message(name, body))
          : producer.send(new Message(name, body), (queues, message, unused) -> queues.get(group % queues.size()), null);
      if (sent.getSendStatus() != SendStatus.SEND_OK) throw new IllegalStateException(sent.getSendStatus().name());
      if (!consumes.getAndSet(true)) consumer.start(); // it cannot wait for a cold JVM's first TLS handshake
    });
  }
}
