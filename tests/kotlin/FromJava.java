import columba.DeviceOptions;
import columba.FutureDevice;
import java.io.File;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** FromJava URL TOKEN TOKEN: an echo bot answers messages that were sent without waiting, in order. */
public class FromJava {
    private static final int MESSAGES = 20;

    public static void main(String[] arguments) throws Exception {
        var maxOptions = new DeviceOptions(new File("max"), arguments[0], () -> arguments[2]);
        var botOptions = new DeviceOptions(new File("bot"), arguments[0], () -> arguments[1]);
        maxOptions.setPlainFiles(true);
        botOptions.setPlainFiles(true);
        try (var bot = new FutureDevice(botOptions);
             var max = new FutureDevice(maxOptions)) {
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
            sendsAFileAndReadsAPush(bot, max, maxOptions);
        }
    }

    private static void sendsAFileAndReadsAPush(FutureDevice bot, FutureDevice max, DeviceOptions maxOptions)
            throws Exception {
        var note = Files.writeString(new File("note.txt").toPath(), "noodles").toFile();
        bot.sendDirect("max", "a note", bot.uploadFile(null, note, "text/plain").join());
        var message = max.receive().join();
        var push = Map.of("conversation", message.getConversationId(), "message", message.getId());
        var shown = FutureDevice.readPush(maxOptions, push).join();
        var copy = new File("copy.txt");
        var bytes = new AtomicLong();
        max.downloadFile(shown.getMessage().getMediaUrl(), copy, step -> bytes.set(step.getBytes())).join();
        var found = List.of(shown.getText(), Files.readString(copy.toPath()), bytes.get());
        if (!found.equals(List.of("a note", "noodles", note.length()))) {
            throw new AssertionError(found);
        }
    }
}
