import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;

/** What a scenario's producer with "sdk": "remoting" models. */
public class RemotingProbe {
  public static void main(String[] args) throws Exception {
    var user = new SessionCredentials(System.getenv("CAFMQ_ACCESS_KEY"), System.getenv("CAFMQ_SECRET_KEY"));
    var producer = new DefaultMQProducer("probe", new AclClientRPCHook(user));
    producer.setUseTLS(true);
    producer.start();
    var pauses = new Pauses();
    while (true) {
      try {
        producer.send(new Message("orders", "probe".getBytes()));
        pauses.acknowledged();
      } catch (Exception problem) {
        System.err.println(problem.getClass());
      }
      Thread.sleep(100);
    }
  }
}
