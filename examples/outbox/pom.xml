<!-- The jars of Outbox.java and Inbox.java. To run their drill:
     mvn -q dependency:copy-dependencies -DoutputDirectory=lib
     javac -cp 'lib/*' -d classes *.java
     Then run java.json with real processes, as docs/scenarios.md describes. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>outbox</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-client</artifactId>
      <version>5.5.1</version>
    </dependency>
    <dependency>
      <groupId>org.xerial</groupId>
      <artifactId>sqlite-jdbc</artifactId>
      <version>3.55.0.0</version>
    </dependency>
  </dependencies>
</project>
