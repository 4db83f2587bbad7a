/** The pgBackRest client: its configuration, and what it reads from a repository. */
@NullMarked
package dev.matriarch.backup.repository;

import org.jspecify.annotations.NullMarked;
