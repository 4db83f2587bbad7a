package dev.matriarch.config.settings;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How a new cluster is made.
 *
 * @param dcs the first dynamic configuration, in JSON's types
 * @param initdb options of initdb without the leading dashes, {@code "encoding=UTF8"} or a flag
 * @param pgHba lines of {@code pg_hba.conf}, used when {@code postgresql.pg_hba} has none
 * @param systemIdentifier of the only data that may found the cluster
 */
@RecordBuilder
public record BootstrapSettings(
    Map<String, Object> dcs,
    List<String> initdb,
    List<String> pgHba,
    BootstrapMethod method,
    Optional<String> systemIdentifier)
    implements BootstrapSettingsBuilder.With {}
