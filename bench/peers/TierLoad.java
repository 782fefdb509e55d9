import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * Sends numbered, keyed messages that do not compress, and reads them back from offset 0. Prints one JSON object.
 *
 * <p>Arguments: NAME_SERVER TOPIC, then send FIRST COUNT BODY_BYTES, or read QUEUES, or check QUEUES. A failed request is repeated
 * for two minutes, but a gap or a wrong body is an error. check also finds old messages by key and by time.
 */
@SuppressWarnings("deprecation")
public class TierLoad {
    private static final int THREADS = 8;
    private static final int BATCH = 16;
    private static final AtomicInteger FAILURES = new AtomicInteger();

    public static void main(String[] arguments) {
        try {
            final int[] numbers = Arrays.stream(arguments).skip(3).mapToInt(Integer::parseInt).toArray();
            final String result = arguments[2].equals("send") ? send(arguments[0], arguments[1], numbers[0], numbers[1], numbers[2])
                : read(arguments[0], arguments[1], numbers[0], arguments[2].equals("check"));
            System.out.println("{" + result + ", \"failures\": " + FAILURES + "}");
            System.exit(0);
        } catch (Exception failure) {
            System.out.println(failure);
            System.exit(1);
        }
    }

    private static void require(boolean holds, Object otherwise) {
        if (!holds) {
            throw new IllegalStateException(otherwise.toString());
        }
    }

    private static byte[] body(int number, int size) {
        final ByteBuffer bytes = ByteBuffer.allocate(size).putInt(number);
        for (SplittableRandom random = new SplittableRandom(number); bytes.remaining() >= Long.BYTES;) {
            bytes.putLong(random.nextLong());
        }
        return bytes.array();
    }

    private static <T> T repeated(Callable<T> request) throws Exception {
        for (long end = System.currentTimeMillis() + 120_000;; Thread.sleep(200)) {
            try {
                return request.call();
            } catch (Exception failure) {
                FAILURES.incrementAndGet();
                require(System.currentTimeMillis() < end, failure);
            }
        }
    }

    private static double secondsOf(List<Callable<Void>> tasks) throws Exception {
        final long begun = System.nanoTime();
        for (Future<Void> done : Executors.newFixedThreadPool(THREADS).invokeAll(tasks)) {
            done.get();
        }
        return (System.nanoTime() - begun) / 1e9;
    }

    private static String send(String nameServer, String topic, int first, int count, int size) throws Exception {
        final DefaultMQProducer producer = new DefaultMQProducer("tier_writers");
        producer.setNamesrvAddr(nameServer);
        producer.setPollNameServerInterval(1000);
        producer.start();
        final List<MessageQueue> queues = repeated(() -> producer.fetchPublishMessageQueues(topic));
        final AtomicInteger next = new AtomicInteger();
        final Callable<Void> task = () -> {
            for (int at = next.getAndAdd(BATCH); at < count; at = next.getAndAdd(BATCH)) {
                final List<Message> batch = new ArrayList<>();
                for (int number = first + at; number < first + Math.min(at + BATCH, count); number++) {
                    batch.add(new Message(topic, null, "key-" + number, body(number, size)));
                }
                final MessageQueue queue = queues.get(at / BATCH % queues.size());
                repeated(() -> {
                    final SendStatus status = producer.send(batch, queue).getSendStatus();
                    require(status == SendStatus.SEND_OK, status);
                    return status;
                });
            }
            return null;
        };
        return "\"rate\": " + count / secondsOf(java.util.Collections.nCopies(THREADS, task));
    }

    private static String read(String nameServer, String topic, int queues, boolean searches) throws Exception {
        final DefaultMQPullConsumer consumer = new DefaultMQPullConsumer("tier_readers");
        consumer.setNamesrvAddr(nameServer);
        consumer.setPollNameServerInterval(1000);
        consumer.start();
        final BitSet seen = new BitSet();
        final AtomicLong bytes = new AtomicLong();
        final AtomicLong messages = new AtomicLong();
        final AtomicLong firstNanos = new AtomicLong();
        final List<Callable<Void>> tasks = new ArrayList<>();
        final List<MessageQueue> all = new ArrayList<>(new TreeSet<>(repeated(() -> consumer.fetchSubscribeMessageQueues(topic))));
        for (MessageQueue queue : all.subList(0, queues)) {
            final long end = repeated(() -> consumer.maxOffset(queue));
            repeated(() -> consumer.pull(queue, "*", end, 1)); // loads the client's classes
            tasks.add(() -> {
                final long begun = System.nanoTime();
                for (long next = 0; next < end;) {
                    final long from = next;
                    final PullResult pulled = pull(consumer, queue, from);
                    require(pulled.getPullStatus() == PullStatus.FOUND, pulled);
                    firstNanos.compareAndSet(0, System.nanoTime() - begun);
                    for (MessageExt message : pulled.getMsgFoundList()) {
                        final int number = ByteBuffer.wrap(message.getBody()).getInt();
                        require(message.getQueueOffset() == next++, "an offset is missing");
                        require(Arrays.equals(message.getBody(), body(number, message.getBody().length)), "a body has changed");
                        messages.incrementAndGet();
                        bytes.addAndGet(message.getStoreSize());
                        synchronized (seen) {
                            seen.set(number);
                        }
                        if (searches && next % 5000 == 100) {
                            search(consumer, queue, message);
                        }
                    }
                }
                return null;
            });
        }
        final double seconds = secondsOf(tasks);
        return "\"seconds\": " + seconds + ", \"bytes\": " + bytes + ", \"distinct\": " + seen.cardinality()
            + ", \"messages\": " + messages + ", \"firstMs\": " + firstNanos.get() / 1e6;
    }

    /** A rebalance ends a waiting pull without messages, at the same offset. */
    private static PullResult pull(DefaultMQPullConsumer consumer, MessageQueue queue, long from) throws Exception {
        for (int attempt = 1;; attempt++) {
            final PullResult pulled = repeated(() -> consumer.pull(queue, "*", from, 32));
            if (pulled.getPullStatus() != PullStatus.NO_NEW_MSG || pulled.getNextBeginOffset() != from || attempt == 5) {
                return pulled;
            }
        }
    }

    private static void search(DefaultMQPullConsumer consumer, MessageQueue queue, MessageExt message) throws Exception {
        final List<MessageExt> found = consumer.queryMessage(queue.getTopic(), message.getKeys(), 32, 0, Long.MAX_VALUE).getMessageList();
        require(found.stream().anyMatch(one -> one.getCommitLogOffset() == message.getCommitLogOffset()), "a key is not found");
        final long offset = consumer.searchOffset(queue, message.getStoreTimestamp());
        final MessageExt there = pull(consumer, queue, offset).getMsgFoundList().get(0);
        require(offset <= message.getQueueOffset() && there.getStoreTimestamp() == message.getStoreTimestamp(), "a time is not found");
    }
}
