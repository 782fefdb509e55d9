import java.io.FileInputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Loads a topic with three replicas with acks=all, as replicated_peer.py describes.
 *
 * <p>Arguments: bootstrap servers, a user and a password.
 */
public class KafkaLoad {
    static final String TOPIC = "orders";
    static final int PARTITIONS = 4; // as many as CafMQ's topic has queues

    public static void main(String[] arguments) throws Exception {
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", arguments[0], "group.id", "readers",
            "security.protocol", "SASL_SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location", "cert.pem",
            "sasl.mechanism", "PLAIN", "sasl.jaas.config",
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"" + arguments[1]
                + "\" password=\"" + arguments[2] + "\";"));
        createTopic(settings);
        // Each workload gets the batching that favours it.
        var forRate = producer(settings, 5);
        var forLatency = producer(settings, 0);
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(TOPIC, i)).toList());
        for (Scanner commands = new Scanner(new FileInputStream("commands")); commands.hasNextInt();) {
            final int size = commands.nextInt();
            final int count = commands.nextInt();
            final int rate = commands.nextInt();
            var p99 = commands.nextInt() == 1 ? consume(consumer, count) : CompletableFuture.completedFuture(0.0);
            System.out.println(run(rate > 0 ? forLatency : forRate, size, count, rate, p99));
        }
    }

    static KafkaProducer<byte[], byte[]> producer(Map<String, Object> common, int lingerMs) {
        Map<String, Object> settings = new HashMap<>(common);
        settings.putAll(Map.of("acks", "all", "linger.ms", lingerMs, "batch.size", 256 * 1024,
            "buffer.memory", 64L * 1024 * 1024));
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** The p99 of the latencies of the next messages, in milliseconds. */
    static CompletableFuture<Double> consume(KafkaConsumer<byte[], byte[]> consumer, int count) {
        consumer.seekToEnd(List.of());
        consumer.assignment().forEach(consumer::position);
        return CompletableFuture.supplyAsync(() -> {
            final long[] latencies = new long[count];
            for (int received = 0; received < count;)
                for (var record : consumer.poll(Duration.ofSeconds(1)))
                    latencies[received++] = System.nanoTime() - ByteBuffer.wrap(record.value()).getLong();
            Arrays.sort(latencies);
            return latencies[(int) (count * 99L / 100)] / 1e6;
        });
    }

    /** The cluster refuses until all three brokers have registered. */
    static void createTopic(Map<String, Object> settings) throws Exception {
        try (Admin admin = Admin.create(settings)) {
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

    static String run(KafkaProducer<byte[], byte[]> producer, int size, int count, int rate,
        CompletableFuture<Double> consumed) {
        final ByteBuffer body = ByteBuffer.allocate(size);
        final LongAdder failed = new LongAdder();
        final long begin = System.nanoTime();
        for (int i = 0; i < count; i++) {
            final long due = rate > 0 ? begin + i * 1_000_000_000L / rate : begin;
            while (rate > 0 && System.nanoTime() < due)
                LockSupport.parkNanos(due - System.nanoTime());
            producer.send(new ProducerRecord<>(TOPIC, body.putLong(0, due).array()), (stored, error) -> {
                if (error != null)
                    failed.increment();
            });
        }
        producer.flush();
        final double p99 = failed.sum() == 0 ? consumed.join() : 0;
        return String.format(Locale.ROOT, "{\"messagesPerSecond\": %.0f, \"p99Ms\": %.3f, \"failed\": %d}",
            count * 1e9 / (System.nanoTime() - begin), p99, failed.sum());
    }
}
