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
  public static void main(String[] arguments) throws Exception {
    String topic = arguments[1];
    byte[] body = new byte[Integer.parseInt(arguments[2])];
    var user = new AclClientRPCHook(new SessionCredentials(arguments[5], arguments[6]));
    Senders senders = new Senders();
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(arguments[4], user);
    consumer.setNamesrvAddr(arguments[0]);
    consumer.setClientRebalance(!Boolean.getBoolean("pop"));
    consumer.setMqClientApiTimeout(60_000); // a cold JVM is slow in its first TLS handshake
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      boolean isPopped = messages.get(0).getProperty("POP_CK") != null;
      (isPopped == consumer.isClientRebalance() ? senders.failed : senders.consumed).add(messages.size());
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
    DefaultMQProducer producer = new DefaultMQProducer("writers", user);
    producer.setNamesrvAddr(arguments[0]);
    // Each timeout closes the connection, and the handshakes of a cold JVM then cause the next timeouts.
    producer.setSendMsgTimeout(60_000);
    producer.start();
    senders.run(topic, Integer.parseInt(arguments[3]), true,
        () -> producer.send(new Message(topic, body)).getSendStatus() == SendStatus.SEND_OK);
  }
}
