import java.io.*;
import java.util.Base64;
import java.util.regex.*;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.DefaultMQProducer;

/** Runs commands of Apache's mqadmin, one per line of input, and prints the outcome and the output of each. */
public class Tools {
  static final long LIMIT_MS = 20_000;

  static String outcome(String command, ByteArrayOutputStream said) throws Exception {
    PrintStream out = System.out, err = System.err, here = new PrintStream(said, true);
    System.setOut(here);
    System.setErr(here);
    Thread run = new Thread(() -> {
      try { org.apache.rocketmq.tools.command.MQAdminStartup.main0((command + " -n " + System.getenv("NAME_SERVER")).split(" "), null); }
      catch (Throwable e) { e.printStackTrace(here); }
    });
    run.setDaemon(true);
    run.start();
    run.join(LIMIT_MS);
    System.setOut(out);
    System.setErr(err);
    if (run.isAlive()) return "hangs";
    String text = said.toString();
    Matcher answer = Pattern.compile("CODE: (\\d+) +DESC: ([^\\n]*?)(?: BROKER: .*)?\\n").matcher(text);
    if (answer.find()) return (answer.group(1).equals("3") ? "not supported: " : "refused: ") + answer.group(2);
    return text.contains("Exception") ? String.format("failed: %.300s", text.replaceAll("\\s+", " ")) : "success";
  }

  /** For the commands that list clients. */
  static void connectClients() throws Exception {
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer("online");
    consumer.setNamesrvAddr(System.getenv("NAME_SERVER"));
    consumer.subscribe("adm", "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> ConsumeConcurrentlyStatus.CONSUME_SUCCESS);
    consumer.start();
    DefaultMQProducer producer = new DefaultMQProducer("connected");
    producer.setNamesrvAddr(System.getenv("NAME_SERVER"));
    producer.start();
    producer.getDefaultMQProducerImpl().getMqClientFactory().updateTopicRouteInfoFromNameServer("adm");
    producer.getDefaultMQProducerImpl().getMqClientFactory().sendHeartbeatToAllBrokerWithLock();
  }

  public static void main(String[] args) throws Exception {
    try {
      connectClients();
      BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
      for (String command; (command = commands.readLine()) != null; ) {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        String outcome = outcome(command, said);
        System.out.println("RESULT\t" + outcome + "\t" + Base64.getEncoder().encodeToString(said.toByteArray()));
      }
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1); // the client's threads would keep the JVM alive
    }
    System.exit(0);
  }
}
