// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.daemon;

import org.jspecify.annotations.NullMarked;
