import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.message.MessageBuilder;
import org.apache.rocketmq.client.apis.producer.Producer;

/**
 * Apache's gRPC SDK. Arguments: ADDRESSES PAUSE_MS GROUPS. It sends numbered messages to the topics orders and events, and appends
 * each number to a file when it is acknowledged or delivered. Commands on standard input: "start GROUP FILE" starts or replaces a
 * FIFO push consumer, and "stop" ends the sends.
 */
public class Soak {
  static final ClientServiceProvider SDK = ClientServiceProvider.loadService();
  /** Every message with such a number fails until it is a dead letter. */
  static final int POISON_EVERY = 101;
  static volatile boolean sends = true;

  static void append(String file, String line) {
    try (OutputStream out = new FileOutputStream(file, true)) {
      out.write((line + "\n").getBytes(StandardCharsets.UTF_8));
    } catch (IOException why) {
      throw new UncheckedIOException(why);
    }
  }

  /** Repeats each message until it is acknowledged. */
  static void send(Producer producer, String topic, long pauseMs, int groups) {
    for (int number = 0; sends; ) {
      try {
        Thread.sleep(pauseMs);
        MessageBuilder message = SDK.newMessageBuilder().setTopic(topic)
            .setBody((number + " " + ".".repeat(500)).getBytes(StandardCharsets.UTF_8));
        if (topic.equals("orders")) message.setMessageGroup("g" + number % groups);
        producer.send(message.build());
        append(topic + ".sent", Integer.toString(number++));
      } catch (Exception why) {
        System.err.println(topic + " " + number + ": " + why);
      }
    }
  }

  static PushConsumer consume(ClientConfiguration config, String group, String file) throws InterruptedException {
    for (; ; Thread.sleep(1000)) {
      try {
        return SDK.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(group).setConsumptionThreadCount(4)
            .setSubscriptionExpressions(Map.of("orders", FilterExpression.SUB_ALL)).setMessageListener(view -> {
              String number = StandardCharsets.UTF_8.decode(view.getBody()).toString().split(" ")[0];
              append(file, number);
              return Integer.parseInt(number) % POISON_EVERY == POISON_EVERY - 1 ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
            }).build();
      } catch (Exception why) {
        System.err.println(group + ": " + why);
      }
    }
  }

  public static void main(String[] args) throws Exception {
    ClientConfiguration config = ClientConfiguration.newBuilder().setEndpoints(args[0]).enableSsl(false).build();
    Producer producer = SDK.newProducerBuilder().setClientConfiguration(config).setTopics("orders", "events").build();
    for (String topic : List.of("orders", "events"))
      new Thread(() -> send(producer, topic, Long.parseLong(args[1]), Integer.parseInt(args[2]))).start();
    Map<String, PushConsumer> consumers = new HashMap<>();
    for (Scanner commands = new Scanner(System.in); commands.hasNextLine(); System.out.println("done")) {
      String[] words = commands.nextLine().split(" ");
      if (words[0].equals("stop")) {
        sends = false;
        continue;
      }
      if (consumers.containsKey(words[1])) consumers.get(words[1]).close();
      consumers.put(words[1], consume(config, words[1], words[2]));
    }
    System.exit(0);
  }
}
