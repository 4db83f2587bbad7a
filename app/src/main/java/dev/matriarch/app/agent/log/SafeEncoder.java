package dev.matriarch.app.agent.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.http.control.AuditEntry;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Removes secrets from each log entry, and keeps its text from imitating another entry. */
final class SafeEncoder extends EncoderBase<ILoggingEvent> {
  private static final Pattern FURTHER_LINE = Pattern.compile("\\n(?=[^\\t])");
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}&&[^\\n\\t]]");

  private final Encoder<ILoggingEvent> plain;
  private final boolean isJson;

  SafeEncoder(Encoder<ILoggingEvent> plain, boolean isJson) {
    this.plain = plain;
    this.isJson = isJson;
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    var text = new String(plain.encode(event), StandardCharsets.UTF_8);
    // An audit entry hides secrets field by field, so that one field cannot swallow the next.
    if (!event.getLoggerName().equals(AuditEntry.LOGGER)) {
      text = isJson ? Secrets.hiddenInJson(text, false, it -> it + "\n") : Secrets.hidden(text);
    }
    return FURTHER_LINE
        .matcher(CONTROL.matcher(text).replaceAll(" "))
        .replaceAll("\n\t")
        .getBytes(StandardCharsets.UTF_8);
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
