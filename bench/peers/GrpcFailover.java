import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.producer.Producer;

/** RocketMqStory with Apache's gRPC SDK and its default settings: the same arguments and output. A reader never exits. */
public class GrpcFailover {
    static final ClientServiceProvider SDK = ClientServiceProvider.loadService();

    public static void main(String[] arguments) throws Exception {
        Thread.currentThread().setUncaughtExceptionHandler((thread, why) -> { // the SDK's threads would keep the process alive
            why.printStackTrace();
            System.exit(1);
        });
        ClientConfiguration config = ClientConfiguration.newBuilder().setEndpoints(arguments[1]).build();
        if (arguments[0].equals("send")) {
            send(config, arguments[2], Long.parseLong(arguments[3]));
        } else {
            read(config, arguments[2], arguments[3]);
        }
    }

    static void send(ClientConfiguration config, String topic, long intervalMillis) throws Exception {
        Producer producer = SDK.newProducerBuilder().setClientConfiguration(config).setTopics(topic).build();
        byte[] body = new byte[100];
        long begin = System.nanoTime();
        for (long number = 0; ; number++) {
            long due = begin + TimeUnit.MILLISECONDS.toNanos(number * intervalMillis);
            for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
                LockSupport.parkNanos(wait);
            }
            try {
                System.out.println("OK " + producer.send(SDK.newMessageBuilder().setTopic(topic).setBody(body).build()).getMessageId());
            } catch (Exception why) {
                System.out.println("FAILED " + why.getClass().getSimpleName());
            }
        }
    }

    static void read(ClientConfiguration config, String topic, String group) throws Exception {
        SDK.newPushConsumerBuilder().setClientConfiguration(config).setConsumerGroup(group)
            .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
            .setMessageListener(message -> {
                System.out.println("GOT " + message.getMessageId());
                return ConsumeResult.SUCCESS;
            }).build();
        Thread.currentThread().join();
    }
}
