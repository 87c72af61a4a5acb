// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.request.serving;

import org.jspecify.annotations.NullMarked;
