package dev.matriarch.app.agent.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LevelToSyslogSeverity;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Prefixes each line with its syslog priority, which the journal removes: sd-daemon(3). */
public final class JournalEncoder extends EncoderBase<ILoggingEvent> {
  private final Encoder<ILoggingEvent> plain;

  JournalEncoder(Encoder<ILoggingEvent> plain) {
    this.plain = plain;
  }

  /**
   * Whether standard error goes to the journal. The mere presence of JOURNAL_STREAM does not show
   * that: it is also inherited when standard error is redirected.
   */
  public static boolean isStandardErrorTheJournal() {
    try {
      var file = Files.readAttributes(Path.of("/proc/self/fd/2"), "unix:dev,ino");
      return (file.get("dev") + ":" + file.get("ino")).equals(System.getenv("JOURNAL_STREAM"));
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    // Latin-1 maps bytes one to one, whatever the encoding of the text is.
    return new String(plain.encode(event), StandardCharsets.ISO_8859_1)
        .replaceAll("(?dm)^", "<" + LevelToSyslogSeverity.convert(event) + ">")
        .getBytes(StandardCharsets.ISO_8859_1);
  }

  @Override
  public byte[] headerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] footerBytes() {
    return new byte[0];
  }
}
