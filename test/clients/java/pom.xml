<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>clients</artifactId><version>1</version>
<properties><rocketmq>5.5.1</rocketmq></properties>
<dependencies>
<!-- With the client and, in RocketMQ 4, what signs its requests. -->
<dependency><groupId>org.apache.rocketmq</groupId><artifactId>rocketmq-tools</artifactId><version>${rocketmq}</version></dependency>
</dependencies></project>
