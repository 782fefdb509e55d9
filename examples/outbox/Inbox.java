import java.nio.charset.StandardCharsets;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Bills orders. A message that is stored once can still be delivered twice, so its key goes into the table inbox, in the same
 * transaction as the bill.
 */
public class Inbox {
  private static final String DATABASE = "jdbc:sqlite:" + System.getenv("CAFMQ_DRILL_DIR") + "/billing.sqlite";

  /** A connection that closes without a commit rolls back. */
  static synchronized void bill(MessageExt order) throws SQLException {
    try (var database = DriverManager.getConnection(DATABASE);
        var addKey = database.prepareStatement("INSERT OR IGNORE INTO inbox VALUES (?)");
        var addBill = database.prepareStatement("INSERT INTO bills VALUES (?)")) {
      database.setAutoCommit(false);
      String key = order.getUserProperty("DEDUP_KEY");
      addKey.setString(1, key);
      if (addKey.executeUpdate() == 1) {
        addBill.setString(1, new String(order.getBody(), StandardCharsets.UTF_8));
        addBill.executeUpdate();
      } else {
        System.out.println(key + " is billed already");
      }
      database.commit();
    }
  }

  public static void main(String[] args) throws Exception {
    try (var database = DriverManager.getConnection(DATABASE); var statement = database.createStatement()) {
      statement.executeUpdate("CREATE TABLE IF NOT EXISTS inbox (key TEXT PRIMARY KEY)");
      statement.executeUpdate("CREATE TABLE IF NOT EXISTS bills (line TEXT)");
    }
    var consumer = new DefaultMQPushConsumer("billing"); // it finds the cluster by NAMESRV_ADDR
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe("orders", "*");
    consumer.registerMessageListener((MessageListenerConcurrently) (orders, context) -> {
      try {
        for (var order : orders) {
          bill(order);
        }
        return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
      } catch (SQLException problem) {
        problem.printStackTrace();
        return ConsumeConcurrentlyStatus.RECONSUME_LATER;
      }
    });
    consumer.start();
    Runtime.getRuntime().addShutdownHook(new Thread(consumer::shutdown));
  }
}
