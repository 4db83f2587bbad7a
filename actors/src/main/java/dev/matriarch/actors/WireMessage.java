package dev.matriarch.actors;

/** Marks the messages between agents. Bound to a serializer in {@code application.conf}. */
public interface WireMessage {}
