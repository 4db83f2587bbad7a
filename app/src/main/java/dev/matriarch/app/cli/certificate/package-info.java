/** The commands' access to the certificates of a running cluster. */
@NullMarked
package dev.matriarch.app.cli.certificate;

import org.jspecify.annotations.NullMarked;
