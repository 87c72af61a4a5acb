// SPDX-License-Identifier: Apache-2.0
/**
 * The commands for API keys, and for signing in to the console. They write resources through {@code
 * policy}. Start reading at {@code KeyCreateCommand}.
 */
@NullMarked
package io.rhizome.node.cli.apikey;

import org.jspecify.annotations.NullMarked;
