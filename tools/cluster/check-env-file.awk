# Accepts only the lines of .env that Compose and Node's util.parseEnv read alike, so that a cluster has the same
# settings in Docker and as local processes. Prints an error for the first other line, without its value, and exits
# with 1. It is in awk because a machine with Docker may have no Node. It needs bytes (LC_ALL=C), and no NULs.
BEGIN {
  COMMENT = "[ \t]*(#.*)?$"
  SINGLE_QUOTED = "^'([^']*[^'\\\\])?'" COMMENT
  DOUBLE_QUOTED = "^\"[^\"$\\\\]*\"" COMMENT
  UNQUOTED = "^([^'\"`$# \t][^$#\t]*( #.*)?)?$"
  # The no-break space and Unicode's other spaces, which the two trim differently.
  UNICODE_BLANK = "\302[\205\240]|\341\232\200|\342\200[\200-\212\250\251\257]|\342\201\237|\343\200\200|\357\273\277"
  NEXT_BYTE = "[\200-\277]"
  MULTIBYTE = "([\302-\337]|([\340-\357]|[\360-\364]" NEXT_BYTE ")" NEXT_BYTE ")" NEXT_BYTE
}

function reject(problem) {
  print ".env, line " NR ": " problem
  exit 1
}

function check_value(name, value) {
  if (value ~ SINGLE_QUOTED || value ~ DOUBLE_QUOTED || (value ~ UNQUOTED && value !~ UNICODE_BLANK)) return
  if (value ~ /^'/ || (value ~ /^"/ && value !~ /[$\\]/))
    reject(name " must end on this line, at its first closing quote, and without a backslash before that quote. Set any other value in the environment")
  if (value ~ /^[^#]*[$]/)
    reject(name " contains $, and variables are not expanded. Write the value out, or keep the $ with single quotes: " name "='...'")
  reject(name " contains #, a backslash, a backtick, a tab or a special space. Put the value in single quotes, and any comment on its own line: " name "='...'")
}

{
  line = $0
  if (NR == 1) sub("^\357\273\277", "", line)
  sub("^[ \t]+", "", line)
  sub("[ \t\r]+$", "", line)
  if (line ~ "[\001-\010\013-\037]") reject("found a control character. Save the file as UTF-8, not UTF-16, with LF or CRLF line ends")
  if (line ~ /^(#|$)/) next

  ascii = line
  gsub(MULTIBYTE, "", ascii)
  if (ascii ~ "[\200-\377]") reject("the text is not UTF-8. Save the file as UTF-8")

  sub("^export[ \t]+", "", line)
  if (match(line, /^[A-Za-z_][A-Za-z0-9_.-]* *= */)) {
    name = substr(line, 1, RLENGTH)
    value = substr(line, RLENGTH + 1)
    gsub(/[ =]/, "", name)
    check_value(name, value)
    next
  }
  # The line may be a stray secret, so only a word that looks like one of our variables is printed.
  sub("[ \t:=].*", "", line)
  reject("expected " (line ~ /^(S[0-9]+_)?[A-Z_]+$/ ? line : "NAME") "=value, or a comment that starts with #")
}
