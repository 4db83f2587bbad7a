package dev.matriarch.postgres.connection;

import java.time.ZoneId;
import java.util.Date;
import java.util.TimeZone;

/**
 * The host's time zone under a name that every PostgreSQL knows.
 *
 * <p>The JDBC driver sends the name of the JVM's time zone at login, and a server that does not
 * know it rejects the connection; {@code US/Eastern}, for example, is missing on some hosts. The
 * agent's sessions need no time zone. Its logs do, so only the name is changed.
 */
final class ServerTimeZone extends TimeZone {
  private static final long serialVersionUID = 1;

  private final TimeZone host;

  private ServerTimeZone(TimeZone host) {
    this.host = host;
    setID("GMT");
  }

  /** Replaces the JVM's default time zone. */
  static void install() {
    var zone = TimeZone.getDefault();
    if (!(zone instanceof ServerTimeZone)) {
      TimeZone.setDefault(new ServerTimeZone(zone));
    }
  }

  @Override
  public ZoneId toZoneId() {
    return host.toZoneId();
  }

  @Override
  public int getOffset(int era, int year, int month, int day, int dayOfWeek, int milliseconds) {
    return host.getOffset(era, year, month, day, dayOfWeek, milliseconds);
  }

  @Override
  public int getOffset(long date) {
    return host.getOffset(date);
  }

  @Override
  public void setRawOffset(int offsetMillis) {
    host.setRawOffset(offsetMillis);
  }

  @Override
  public int getRawOffset() {
    return host.getRawOffset();
  }

  @Override
  public boolean useDaylightTime() {
    return host.useDaylightTime();
  }

  @Override
  public boolean inDaylightTime(Date date) {
    return host.inDaylightTime(date);
  }
}
