@NullMarked
package dev.matriarch.app.doctor;

import org.jspecify.annotations.NullMarked;
