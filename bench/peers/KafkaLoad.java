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
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Loads a topic with three replicas with acks=all, as replicated_peer.py describes.
 *
 * <p>Arguments: bootstrap servers, a user, a password, and the size of small segments or 0.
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
        createTopic(settings, Integer.parseInt(arguments[3]));
        // Each workload gets the batching that favours it.
        var forRate = producer(settings, 5);
        var forLatency = producer(settings, 0);
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(TOPIC, i)).toList());
        for (Scanner commands = new Scanner(new FileInputStream("commands")); commands.hasNextInt();) {
            final int size = commands.nextInt();
            final int count = commands.nextInt();
            final int rate = commands.nextInt();
            var consumed = commands.nextInt() == 1 ? consume(consumer, count)
                : CompletableFuture.completedFuture(new long[1]);
            System.out.println(run(rate > 0 ? forLatency : forRate, size, count, rate, consumed));
        }
    }

    static KafkaProducer<byte[], byte[]> producer(Map<String, Object> common, int lingerMs) {
        Map<String, Object> settings = new HashMap<>(common);
        settings.putAll(Map.of("acks", "all", "linger.ms", lingerMs, "batch.size", 256 * 1024,
            "buffer.memory", 64L * 1024 * 1024));
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** The latencies of the next messages, in nanoseconds. */
    static CompletableFuture<long[]> consume(KafkaConsumer<byte[], byte[]> consumer, int count) {
        consumer.seekToEnd(List.of());
        consumer.assignment().forEach(consumer::position);
        return CompletableFuture.supplyAsync(() -> {
            final long[] latencies = new long[count];
            for (int received = 0; received < count;)
                for (var record : consumer.poll(Duration.ofSeconds(1)))
                    latencies[received++] = System.nanoTime() - ByteBuffer.wrap(record.value()).getLong();
            return latencies;
        });
    }

    /** The cluster refuses until all three brokers have registered. */
    static void createTopic(Map<String, Object> settings, int smallSegmentBytes) throws Exception {
        NewTopic topic = new NewTopic(TOPIC, PARTITIONS, (short) 3);
        if (smallSegmentBytes > 0) { // one broker leads all partitions, so that the others only follow
            Map<Integer, List<Integer>> replicas = new HashMap<>();
            IntStream.range(0, PARTITIONS).forEach(i -> replicas.put(i, List.of(0, 1, 2)));
            String bytes = String.valueOf(smallSegmentBytes);
            topic = new NewTopic(TOPIC, replicas).configs(Map.of("segment.bytes", bytes, "retention.bytes", bytes,
                "file.delete.delay.ms", "0"));
        }
        try (Admin admin = Admin.create(settings)) {
            for (int attempt = 1; ; attempt++) {
                try {
                    admin.createTopics(List.of(topic)).all().get();
                    return;
                } catch (ExecutionException refused) {
                    if (attempt == 120 || !(refused.getCause() instanceof InvalidReplicationFactorException
                        || refused.getCause() instanceof InvalidReplicaAssignmentException))
                        throw refused;
                    Thread.sleep(1000);
                }
            }
        }
    }

    static String run(KafkaProducer<byte[], byte[]> producer, int size, int count, int rate,
        CompletableFuture<long[]> consumed) {
        final ByteBuffer body = ByteBuffer.allocate(size);
        final LongAdder failed = new LongAdder();
        final LongAccumulator slowest = new LongAccumulator(Math::max, 0);
        final long begin = System.nanoTime();
        for (int i = 0; i < count; i++) {
            final long due = rate > 0 ? begin + i * 1_000_000_000L / rate : begin;
            while (rate > 0 && System.nanoTime() < due)
                LockSupport.parkNanos(due - System.nanoTime());
            producer.send(new ProducerRecord<>(TOPIC, body.putLong(0, due).array()), (stored, error) -> {
                slowest.accumulate(System.nanoTime() - due);
                if (error != null)
                    failed.increment();
            });
        }
        producer.flush();
        final long[] latencies = failed.sum() == 0 ? consumed.join() : new long[1];
        final double perSecond = count * 1e9 / (System.nanoTime() - begin);
        Arrays.sort(latencies);
        final long size99 = latencies.length * 99L / 100;
        final long size999 = latencies.length * 999L / 1000;
        return String.format(Locale.ROOT, "{\"messagesPerSecond\": %.0f, \"p99Ms\": %.3f, \"p999Ms\": %.3f, "
            + "\"maxMs\": %.3f, \"sendMaxMs\": %.3f, \"failed\": %d, \"follower\": 2}", perSecond,
            latencies[(int) size99] / 1e6, latencies[(int) size999] / 1e6, latencies[latencies.length - 1] / 1e6,
            slowest.get() / 1e6, failed.sum());
    }
}
