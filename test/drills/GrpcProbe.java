import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;

/** What a scenario's producer with "sdk": "grpc" models. */
public class GrpcProbe {
  public static void main(String[] args) throws Exception {
    var sdk = ClientServiceProvider.loadService();
    var user = new StaticSessionCredentialsProvider(System.getenv("CAFMQ_ACCESS_KEY"), System.getenv("CAFMQ_SECRET_KEY"));
    var config = ClientConfiguration.newBuilder().setEndpoints(System.getenv("CAFMQ_GRPC_ENDPOINT")).setCredentialProvider(user);
    var producer = sdk.newProducerBuilder().setClientConfiguration(config.build()).setTopics("orders").build();
    var pauses = new Pauses();
    while (true) {
      producer.sendAsync(sdk.newMessageBuilder().setTopic("orders").setBody("probe".getBytes()).build()).thenRun(pauses::acknowledged);
      Thread.sleep(100);
    }
  }
}
