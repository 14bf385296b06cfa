---- MODULE Naturals ----
\* Natural numbers.
CONSTANTS Nat, _ + _, _ - _, _ * _, _ ^ _, _ % _, _ \div _
CONSTANTS _ < _, _ > _, _ <= _, _ >= _, _ .. _
====
