# What the library of MLS shares with the rest of Columba has short names, which an application may
# have given to things of its own. Outside, in the header and the manual, they have a prefix.
s/\bstruct \(slice\|memory\)\b/struct mls_\1/g
s/\b\(slice\|memory\)_[a-z]/mls_&/g
