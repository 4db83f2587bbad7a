@NullMarked
package dev.matriarch.app.tls;

import org.jspecify.annotations.NullMarked;
