import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;

/** Sends one message to the topic orders, and prints the status: OneSend SERVER USER PASSWORD. */
public class OneSend {
  public static void main(String[] args) throws Exception {
    var user = new AclClientRPCHook(new SessionCredentials(args[1], args[2]));
    var producer = new DefaultMQProducer("shop", user);
    producer.setNamesrvAddr(args[0]);
    producer.setSendMsgTimeout(30_000); // a new JVM's first TLS handshake is slow
    producer.start();
    try {
      System.out.println(producer.send(new Message("orders", new byte[1])).getSendStatus());
    } finally {
      producer.shutdown();
    }
  }
}
