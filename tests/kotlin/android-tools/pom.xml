<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>columba</groupId>
  <artifactId>android-tools</artifactId>
  <version>1</version>

  <dependencies>
    <!-- It reads the same rules as R8, which Maven Central does not have. -->
    <dependency>
      <groupId>com.guardsquare</groupId>
      <artifactId>proguard-base</artifactId>
      <version>7.10.0</version>
    </dependency>
    <!-- The classes of API 26, to compile the guide against. -->
    <dependency>
      <groupId>org.robolectric</groupId>
      <artifactId>android-all</artifactId>
      <version>8.0.0_r4-robolectric-r1</version>
    </dependency>
  </dependencies>
</project>
