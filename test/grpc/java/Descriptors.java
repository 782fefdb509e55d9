import apache.rocketmq.v2.MQDomain;
import apache.rocketmq.v2.MQService;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.DurationProto;
import com.google.protobuf.TimestampProto;
import java.nio.file.*;
import java.util.List;

/** Writes the descriptors of Maven's rocketmq-proto to the file that is its argument. */
public class Descriptors {
  public static void main(String[] arguments) throws Exception {
    FileDescriptorSet.Builder all = FileDescriptorSet.newBuilder();
    for (var file : List.of(MQDomain.getDescriptor(), MQService.getDescriptor(), DurationProto.getDescriptor(),
        TimestampProto.getDescriptor()))
      all.addFile(file.toProto());
    Files.write(Path.of(arguments[0]), all.build().toByteArray());
  }
}
