package dev.matriarch.protocol.operator.request;

import java.util.Optional;

/**
 * Searches one part of the WAL archive for drops, on the member that receives it.
 *
 * @param from the newest segment of that part; empty for the end of the archive
 */
public record DropSearchRequest(Optional<String> from) implements OperatorRequest {}
