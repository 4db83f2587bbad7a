/** The folders of members and clients, and the keys in them. */
@NullMarked
package dev.matriarch.app.setup.folder;

import org.jspecify.annotations.NullMarked;
