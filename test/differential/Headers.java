import java.lang.reflect.Modifier;
import org.apache.rocketmq.remoting.protocol.RequestCode;
import org.apache.rocketmq.remoting.protocol.RequestHeaderRegistry;

/** Prints each request code of Apache with the fields of its header, without the inherited ones. */
public class Headers {
  public static void main(String[] args) throws Exception {
    var registry = RequestHeaderRegistry.getInstance();
    registry.initialize();
    for (var constant : RequestCode.class.getFields()) {
      int code = constant.getInt(null);
      var line = new StringBuilder("request " + code);
      if (registry.getRequestHeader(code) != null)
        for (var field : registry.getRequestHeader(code).getDeclaredFields())
          if (!Modifier.isStatic(field.getModifiers())) line.append(" " + field.getName());
      System.out.println(line);
    }
    System.exit(0);
  }
}
