/** The files that change when a member joins, moves or leaves. */
@NullMarked
package dev.matriarch.app.setup.member;

import org.jspecify.annotations.NullMarked;
