#compdef quorate
_quorate() {
    local word about typed="${words[1,CURRENT-1]} $PREFIX" found=1
    local -a whole open
    while IFS=$'\t' read -r word about; do
        case $word in
            :files) _files && found=0 ;;
            *=) open+=("$word") ;;
            *) whole+=("$word${about:+:$about}") ;;
        esac
    done < <(_QUORATE_COMPLETE=zsh ${~words[1]} "$typed" 2>/dev/null)
    _describe quorate whole && found=0
    compadd -S '' -a open && found=0
    return found
}
if [[ $funcstack[1] == _quorate ]]; then # loaded from $fpath
    _quorate
else
    compdef _quorate quorate
fi
