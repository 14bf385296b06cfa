function __quorate_complete
    set -l program (commandline -opc)[1]
    for line in (env _QUORATE_COMPLETE=fish $program (commandline -cp | string collect) 2>/dev/null)
        if test "$line" = :files
            __fish_complete_path (commandline -ct)
        else
            printf '%s\n' $line
        end
    end
end
complete --command quorate --no-files --arguments '(__quorate_complete)'
