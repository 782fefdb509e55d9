import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.exception.RemotingException;

/**
 * A shop that stores each order and its message in one transaction, and sends the message afterwards. After a failure or a
 * restart it sends messages again. The topic deduplicates, so it stores each of them once. It takes orders until SIGTERM.
 */
public class Outbox {
  private final Connection database;
  private final DefaultMQProducer producer = new DefaultMQProducer("shop");
  private long lastSent = 0;

  Outbox() throws SQLException, MQClientException {
    database = DriverManager.getConnection("jdbc:sqlite:" + System.getenv("CAFMQ_DRILL_DIR") + "/shop.sqlite");
    database.setAutoCommit(false);
    commit("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY AUTOINCREMENT, cents INTEGER)",
        "CREATE TABLE IF NOT EXISTS outbox (id INTEGER PRIMARY KEY, body TEXT)");
    producer.start(); // it finds the cluster by NAMESRV_ADDR
  }

  void commit(String... statements) throws SQLException {
    try (var statement = database.createStatement()) {
      for (String text : statements) {
        statement.executeUpdate(text);
      }
    }
    database.commit();
  }

  void takeOrder() throws SQLException {
    commit("INSERT INTO orders (cents) VALUES (100 + abs(random() % 9900))",
        "INSERT INTO outbox SELECT id, id || ' ' || cents FROM orders WHERE id = last_insert_rowid()");
  }

  /** Returns whether all messages are acknowledged. The next call repeats a send that has failed. */
  boolean sendPending() throws SQLException, InterruptedException {
    try (var query = database.createStatement();
        var rows = query.executeQuery("SELECT id, body FROM outbox WHERE id > " + lastSent + " ORDER BY id")) {
      while (rows.next()) {
        var message = new Message("orders", rows.getString("body").getBytes(StandardCharsets.UTF_8));
        message.putUserProperty("DEDUP_KEY", "order-" + rows.getLong("id"));
        var sent = producer.send(message);
        if (sent.getSendStatus() != SendStatus.SEND_OK) {
          return false;
        }
        if (!sent.getMsgId().equals(sent.getTransactionId())) { // the second is the id of the first copy
          System.out.println("order-" + rows.getLong("id") + " is stored already");
        }
        lastSent = rows.getLong("id");
      }
      return true;
    } catch (MQClientException | MQBrokerException | RemotingException problem) {
      System.out.println("a send has failed: " + problem);
      return false;
    }
  }

  /** A repeat does no harm, so this need not follow each send. */
  void deleteSent() throws SQLException {
    commit("DELETE FROM outbox WHERE id <= " + lastSent);
  }

  public static void main(String[] args) throws Exception {
    var stop = new CountDownLatch(1);
    var stopped = new CountDownLatch(1);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      stop.countDown();
      try {
        stopped.await();
      } catch (InterruptedException problem) {
        Thread.currentThread().interrupt();
      }
    }));
    try {
      var shop = new Outbox();
      for (int count = 1; !stop.await(20, TimeUnit.MILLISECONDS); count++) {
        shop.takeOrder();
        shop.sendPending();
        if (count % 1000 == 0) {
          shop.deleteSent();
        }
      }
      while (!shop.sendPending()) {
        Thread.sleep(100);
      }
      shop.deleteSent();
    } finally {
      stopped.countDown();
    }
  }
}
