import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;

/** A broadcasting consumer of the topic prices, which finishes no message until its input ends. */
public class Broadcaster {
  public static void main(String[] args) throws Exception {
    CompletableFuture<Integer> released = new CompletableFuture<>();
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer("caches");
    consumer.setNamesrvAddr(args[0]);
    consumer.setMessageModel(MessageModel.BROADCASTING);
    consumer.setConsumeFromWhere(ConsumeFromWhere.valueOf(args[1]));
    consumer.setPollNameServerInterval(1000);
    consumer.subscribe("prices", "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      System.out.println("received " + new String(messages.get(0).getBody()));
      released.join();
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    consumer.start();
    released.complete(System.in.read());
  }
}
