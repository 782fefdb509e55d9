import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;

/** The groups orderly and pop read a topic from its start, and print GROUP QUEUE BODY. Arguments: ADDRESS USER PASSWORD TOPIC. */
public class NewGroups {
  static DefaultMQPushConsumer consumer(String group, String[] args) throws Exception {
    DefaultMQPushConsumer result = new DefaultMQPushConsumer(group, new AclClientRPCHook(new SessionCredentials(args[1], args[2])));
    result.setNamesrvAddr(args[0]);
    result.setUseTLS(true);
    result.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    result.subscribe(args[3], "*");
    return result;
  }

  static void print(String group, List<MessageExt> messages) {
    messages.forEach(one -> System.out.println(group + " " + one.getQueueId() + " " + new String(one.getBody(), StandardCharsets.UTF_8)));
  }

  /** A consumer's start fails if the first TLS handshake of a cold JVM takes over 3 s. */
  static DefaultMQProducer warmUp(String[] args) throws Exception {
    DefaultMQProducer producer = new DefaultMQProducer("warm-up", new AclClientRPCHook(new SessionCredentials(args[1], args[2])));
    producer.setNamesrvAddr(args[0]);
    producer.setUseTLS(true);
    producer.setMqClientApiTimeout(30_000);
    producer.start();
    producer.fetchPublishMessageQueues(args[3]);
    return producer;
  }

  public static void main(String[] args) throws Exception {
    warmUp(args).shutdown();
    DefaultMQPushConsumer orderly = consumer("orderly", args);
    orderly.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
      print("orderly", messages);
      return ConsumeOrderlyStatus.SUCCESS;
    });
    DefaultMQPushConsumer pop = consumer("pop", args);
    pop.setClientRebalance(false);
    pop.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
      print(messages.get(0).getProperty("POP_CK") != null ? "pop" : "pulled", messages);
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    });
    orderly.start();
    pop.start();
  }
}
