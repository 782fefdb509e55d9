import java.util.*;
import org.apache.rocketmq.client.consumer.*;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.selector.SelectMessageQueueByHash;
import org.apache.rocketmq.common.message.Message;

/** Arguments: KIND failover NAME_SERVER. */
public class RemotingLanes {
  static void push(Tally tally, String group) throws Exception {
    var consumer = new DefaultMQPushConsumer(group);
    consumer.subscribe(tally.topic, "*");
    if (tally.topic.endsWith("fifo"))
      consumer.registerMessageListener((MessageListenerOrderly) (all, context) -> tally.consume(group, new String(all.get(0).getBody()))
          ? ConsumeOrderlyStatus.SUCCESS : ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT);
    else
      consumer.registerMessageListener((MessageListenerConcurrently) (all, context) ->
          tally.consume(group, new String(all.get(0).getBody()))
              ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS : ConsumeConcurrentlyStatus.RECONSUME_LATER);
    consumer.start();
  }

  /** A broken one stops without a commit. */
  static void pull(Tally tally, String group) throws Exception {
    var consumer = new DefaultLitePullConsumer(group);
    consumer.setAutoCommit(false);
    consumer.subscribe(tally.topic, "*");
    consumer.start();
    new Thread(() -> {
      while (consumer.poll(200).stream().allMatch(one -> tally.consume(group, new String(one.getBody())))) consumer.commit();
    }).start();
  }

  public static void main(String[] args) throws Exception {
    System.setProperty("rocketmq.namesrv.addr", args[2]);
    var tally = new Tally(args[0]);
    for (String group : List.of(tally.parent, tally.lane))
      if (tally.topic.endsWith("pull")) pull(tally, group);
      else push(tally, group);
    var producer = new DefaultMQProducer("shop");
    producer.start();
    tally.serve((topic, key, body) -> producer.send(new Message(topic, "", key, body), new SelectMessageQueueByHash(), key));
  }
}
