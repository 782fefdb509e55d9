import java.nio.charset.StandardCharsets;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.DefaultMQProducer;

/**
 * For each line of input, an orderly consumer of that group starts. When it has read all messages, it prints GROUP MILLISECONDS and stops.
 * The program also polls the route, and prints "queues N" when the number of queues with a master changes.
 * Arguments: ADDRESS USER PASSWORD TOPIC MESSAGES.
 */
public class StartingConsumers {
  static void consume(String group, String[] args) throws Exception {
    long begin = System.nanoTime();
    Set<String> bodies = ConcurrentHashMap.newKeySet();
    DefaultMQPushConsumer consumer = NewGroups.consumer(group, args);
    consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
      messages.forEach(one -> bodies.add(new String(one.getBody(), StandardCharsets.UTF_8)));
      return ConsumeOrderlyStatus.SUCCESS;
    });
    consumer.start();
    while (bodies.size() < Integer.parseInt(args[4])) Thread.sleep(50);
    System.out.println(group + " " + (System.nanoTime() - begin) / 1_000_000);
    consumer.shutdown();
  }

  static void pollRoutes(DefaultMQProducer producer, String topic) {
    for (int known = -1; ; LockSupport.parkNanos(2_000_000)) {
      try {
        int queues = producer.fetchPublishMessageQueues(topic).size();
        if (queues != known) System.out.println("queues " + queues);
        known = queues;
      } catch (Exception why) {
        System.err.println(why); // a client keeps its route then
      }
    }
  }

  public static void main(String[] args) throws Exception {
    DefaultMQProducer producer = NewGroups.warmUp(args);
    new Thread(() -> pollRoutes(producer, args[3])).start();
    for (Scanner input = new Scanner(System.in); input.hasNextLine();) {
      String group = input.nextLine();
      new Thread(() -> {
        try {
          consume(group, args);
        } catch (Exception why) {
          why.printStackTrace();
        }
      }).start();
    }
  }
}
