/** Stores rotated passwords, carries out a rotation, and applies it to PostgreSQL. */
@NullMarked
package dev.matriarch.actors.password;

import org.jspecify.annotations.NullMarked;
