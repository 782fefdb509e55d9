import java.util.Scanner;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;

/** For each line with name servers, a new producer sends once, and prints the result. Arguments: USER PASSWORD TOPIC. */
public class NewProducers {
  public static void main(String[] args) throws Exception {
    Scanner lines = new Scanner(System.in);
    while (lines.hasNextLine()) {
      DefaultMQProducer producer = new DefaultMQProducer("senders", new AclClientRPCHook(new SessionCredentials(args[0], args[1])));
      producer.setNamesrvAddr(lines.nextLine());
      producer.setUseTLS(true);
      producer.start();
      try {
        System.out.println(producer.send(new Message(args[2], new byte[1])).getSendStatus());
      } catch (Exception failure) {
        System.out.println(failure.toString().replace('\n', ' '));
      }
      producer.shutdown();
    }
  }
}
