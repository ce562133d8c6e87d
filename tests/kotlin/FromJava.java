import columba.DeviceOptions;
import columba.FutureDevice;
import java.io.File;
import java.util.List;

/** FromJava URL TOKEN TOKEN: an echo bot answers messages that were sent without waiting, in order. */
public class FromJava {
    private static final int MESSAGES = 20;

    public static void main(String[] arguments) {
        try (var bot = new FutureDevice(new DeviceOptions(new File("bot"), arguments[0], () -> arguments[1]));
             var max = new FutureDevice(new DeviceOptions(new File("max"), arguments[0], () -> arguments[2]))) {
            bot.connect().join();
            bot.setProfile("Echo").join();
            var profiles = max.profiles(List.of("bot")).join();
            if (!profiles.get(0).getName().equals("Echo")) {
                throw new AssertionError(profiles);
            }
            bot.incoming(message -> bot.reply(message, "echo " + message.getText()).join());
            for (int i = 0; i < MESSAGES; i++) {
                max.sendDirect(bot.getDevice().getUser(), Integer.toString(i));
            }
            for (int i = 0; i < MESSAGES; i++) {
                String text = max.receive().join().getText();
                if (!text.equals("echo " + i)) {
                    throw new AssertionError("answer " + i + " is: " + text);
                }
            }
        }
    }
}
