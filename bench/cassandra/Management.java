import java.io.IOException;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/** One node's JMX port. Starting nodetool for each call would add seconds to what is timed. */
final class Management {
    private final MBeanServerConnection node;

    Management(int port) throws IOException {
        node = JMXConnectorFactory.connect(new JMXServiceURL(
                "service:jmx:rmi:///jndi/rmi://127.0.0.1:" + port + "/jmxrmi"))
                .getMBeanServerConnection();
    }

    void flush() throws IOException, JMException {
        node.invoke(new ObjectName("org.apache.cassandra.db:type=StorageService"),
                "forceKeyspaceFlush", new Object[] {"chat", new String[0]},
                new String[] {String.class.getName(), String[].class.getName()});
    }

    /** Waiting and running. */
    int compactions() throws IOException, JMException {
        return (Integer) node.getAttribute(new ObjectName(
                "org.apache.cassandra.metrics:type=Compaction,name=PendingTasks"), "Value");
    }
}
