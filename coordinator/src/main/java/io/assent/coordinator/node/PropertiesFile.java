package io.assent.coordinator.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Properties;
import java.util.zip.CRC32C;

/**
 * Reads and writes a small properties file whose first line holds a checksum of the rest. Files without that line,
 * which earlier releases and Ratis write, are only checked for being complete lines of properties.
 */
public final class PropertiesFile {

    private static final String CHECKSUM = "checksum=";

    private PropertiesFile() {}

    /**
     * Atomically creates or replaces the file.
     *
     * @param text the properties, ending with a line break
     */
    public static void write(Path file, String text) throws IOException {
        DurableFiles.write(file, withChecksum(text));
    }

    /**
     * Reads the file.
     *
     * @param required the properties without which the file counts as damaged
     * @throws StartupRefusedException if the file is damaged
     */
    public static Properties read(Path file, String... required) throws IOException {
        String text = new String(Files.readAllBytes(file), UTF_8);
        if (!text.endsWith("\n")) {
            throw damaged(file, "it is incomplete");
        }
        if (text.startsWith(CHECKSUM) && !text.equals(withChecksum(text.substring(text.indexOf('\n') + 1)))) {
            throw damaged(file, "it does not match its checksum");
        }
        Properties content = new Properties();
        try {
            content.load(new StringReader(text));
        } catch (IllegalArgumentException e) {
            throw damaged(file, "it is not a properties file");
        }
        for (String name : required) {
            if (!content.containsKey(name)) {
                throw damaged(file, "the property " + name + " is missing");
            }
        }
        return content;
    }

    private static String withChecksum(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(UTF_8));
        return CHECKSUM + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n" + text;
    }

    private static StartupRefusedException damaged(Path file, String reason) {
        return StartupRefusedException.dataLost("The file " + file + " is damaged: " + reason + ".");
    }
}
