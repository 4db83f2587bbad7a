package dev.matriarch.protocol.response;

import java.util.List;

/**
 * The step {@code replaced} of a restore or upgrade.
 *
 * @param kept files in them that do not belong to the cluster
 */
public record ReplacedDirectories(List<String> directories, List<String> kept) {}
