package dev.matriarch.persistence.etcd.json;

/**
 * An unparsed etcd key.
 *
 * @param key below the cluster's prefix, such as {@code members/node1}
 * @param created the revision that created it
 * @param modified the revision of its last write
 * @param lease the ID of its lease, or 0
 */
public record StoredText(String key, String text, long created, long modified, long lease) {}
