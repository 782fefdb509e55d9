import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Sends with acks=all to a topic with three replicas: a warm-up, then the same again, measured.
 *
 * <p>Arguments: bootstrap servers, body bytes, messages, messages per second (0: as many as possible). At a rate,
 * latency counts from when a message was due. Prints one JSON object.
 */
public class KafkaLoad {
    static final String TOPIC = "orders";
    static final int PARTITIONS = 4; // as many as CafMQ's topic has queues

    public static void main(String[] arguments) throws Exception {
        final byte[] body = new byte[Integer.parseInt(arguments[1])];
        final int count = Integer.parseInt(arguments[2]);
        final int rate = Integer.parseInt(arguments[3]);
        createTopic(arguments[0]);
        // Each measurement gets the batching that favours it.
        Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "acks", "all",
            "linger.ms", rate > 0 ? 0 : 5, "batch.size", rate > 0 ? 16 * 1024 : 256 * 1024,
            "buffer.memory", 64L * 1024 * 1024);
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            run(producer, body, count, rate);
            System.out.println(run(producer, body, count, rate));
        }
    }

    /** The cluster refuses until all three brokers have registered. */
    static void createTopic(String servers) throws Exception {
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", servers))) {
            for (int attempt = 1; ; attempt++) {
                try {
                    admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 3))).all().get();
                    return;
                } catch (ExecutionException refused) {
                    if (attempt == 120 || !(refused.getCause() instanceof InvalidReplicationFactorException))
                        throw refused;
                    Thread.sleep(1000);
                }
            }
        }
    }

    static String run(KafkaProducer<byte[], byte[]> producer, byte[] body, int count, int rate) {
        final long[] latencies = new long[count];
        final LongAdder failed = new LongAdder();
        final long begin = System.nanoTime();
        for (int i = 0; i < count; i++) {
            final int number = i;
            final long due = rate > 0 ? begin + i * 1_000_000_000L / rate : System.nanoTime();
            while (rate > 0 && System.nanoTime() < due)
                LockSupport.parkNanos(due - System.nanoTime());
            producer.send(new ProducerRecord<>(TOPIC, body), (stored, error) -> {
                latencies[number] = System.nanoTime() - due;
                if (error != null)
                    failed.increment();
            });
        }
        producer.flush();
        final double seconds = (System.nanoTime() - begin) / 1e9;
        Arrays.sort(latencies);
        return String.format(Locale.ROOT, "{\"messagesPerSecond\": %.0f, \"sendP99Ms\": %.3f, \"failed\": %d}",
            count / seconds, latencies[(int) (count * 99L / 100)] / 1e6, failed.sum());
    }
}
