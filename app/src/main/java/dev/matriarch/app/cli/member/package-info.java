/** The commands that add, replace, move and remove members. */
@NullMarked
package dev.matriarch.app.cli.member;

import org.jspecify.annotations.NullMarked;
